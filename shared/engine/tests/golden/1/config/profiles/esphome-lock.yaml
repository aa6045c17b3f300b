# A lock of an ESPHome device, without Home Assistant discovery.
kind: profile
name: esphome-lock
version: 1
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
