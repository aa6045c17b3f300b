# A lock that follows the Homie convention, version 5: a boolean property that is true while the lock is locked.
kind: profile
name: homie-lock
version: 2
title: Homie lock
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 86400000 }
    commands:
      unlock:
        class: opening
        expiry_ms: 3000
        bound: { mode: { ended_by: lock } }
        ack: accepted
        confirm: { property: lock, becomes: unlocked, within_ms: 10000 }
      lock: { class: securing, expiry_ms: 30000, ack: accepted, confirm: { property: lock, becomes: locked, within_ms: 10000 } }
# The convention does not say what else opens the lock, nor whether it is a strike. If only the gateway opens it, set
# `modes: { locked_down: gateway }` at the door.
# Many strikes are not rated for continuous current and burn out when they are held open: see the data sheet, and otherwise set
# `modes: { released: none, unlocked: none }` at the door.
modes:
  released: { covered_by: device, set_by: unlock, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  locked_down: { covered_by: none, set_by: lock }
  unlocked: { covered_by: device, set_by: unlock, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  normal: { covered_by: device, set_by: lock, shown_by: { property: lock, is: locked } }
convention:
  parameters:
    root: { title: Domain and version, default: homie/5 }
    id: { title: Id of the Homie device, default: '{name}' }
    property: { title: Node and property, default: lock/locked }
  availability:
    - topic: '{root}/{id}/$state'
      online: 'if . == "ready" or . == "sleeping" then true elif . == "init" or . == "disconnected" or . == "lost" then false else null end'
  state:
    lock:
      - { topic: '{root}/{id}/{property}', value: 'if . == true then "locked" elif . == false then "unlocked" else "unknown" end' }
  commands:
    unlock:
      publish: { topic: '{root}/{id}/{property}/set', payload: '"false"' }
      # The device repeats the value that it accepted.
      acks: [{ topic: '{root}/{id}/{property}/$target', status: if . == false then "accepted" else null end }]
    lock:
      publish: { topic: '{root}/{id}/{property}/set', payload: '"true"' }
      acks: [{ topic: '{root}/{id}/{property}/$target', status: if . == true then "accepted" else null end }]
  extra_topics:
    publishes: ['{root}/{id}/#']
    subscribes: ['{root}/{id}/#']
