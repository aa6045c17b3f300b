# A lock that follows the Homie convention, version 5: a boolean property that is true while the lock is locked.
kind: profile
name: homie-lock
version: 1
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
