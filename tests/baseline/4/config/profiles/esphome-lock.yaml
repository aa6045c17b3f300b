# A lock of an ESPHome device, without Home Assistant discovery.
# In a building whose address moves between gateways, set `keepalive: 5s` under `mqtt`.
kind: profile
name: esphome-lock
version: 2
title: ESPHome lock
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
        ack: none
        confirm: { property: lock, becomes: unlocked, within_ms: 10000 }
      lock: { class: securing, expiry_ms: 30000, ack: none, confirm: { property: lock, becomes: locked, within_ms: 10000 } }
# If the firmware also unlocks by itself (`api`, `web_server`, an automation), set `modes: { locked_down: none }` at the door.
# Many strikes are not rated for continuous current and burn out when they are held open: see the data sheet, and otherwise set
# `modes: { released: none, unlocked: none }` at the door.
modes:
  released: { covered_by: device, set_by: unlock, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  locked_down: { covered_by: gateway, set_by: lock, shown_by: { property: lock, is: locked } }
  unlocked: { covered_by: device, set_by: unlock, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  normal: { covered_by: gateway, set_by: lock, shown_by: { property: lock, is: locked } }
convention:
  parameters:
    prefix: { title: topic_prefix of the device, default: '{name}' }
    object: { title: Id of the lock, default: lock }
  availability:
    - { topic: '{prefix}/status', online: . == "online" }
  state:
    lock:
      # LOCKED, UNLOCKED, JAMMED, LOCKING, UNLOCKING or NONE
      - { topic: '{prefix}/lock/{object}/state', value: 'if . == null or . == "NONE" then "unknown" else ascii_downcase end' }
  commands:
    unlock:
      publish: { topic: '{prefix}/lock/{object}/command', payload: '"UNLOCK"' }
    lock:
      publish: { topic: '{prefix}/lock/{object}/command', payload: '"LOCK"' }
  extra_topics:
    publishes: ['{prefix}/#']
    subscribes: ['{prefix}/#']
