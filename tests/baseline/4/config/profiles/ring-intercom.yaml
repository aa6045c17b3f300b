# A Ring Intercom, connected through ring-mqtt. It opens the door for a moment; nothing can lock it.
kind: profile
name: ring-intercom
version: 2
title: Ring Intercom
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 86400000 }
    events:
      called: { title: Somebody rang at the door }
    commands:
      unlock:
        class: opening
        expiry_ms: 3000
        bound: { device: { pulse_ms: 5000 } }
        ack: none
        confirm: { property: lock, becomes: unlocked, within_ms: 10000 }
# The app and the handset still open the door in a lockdown.
modes:
  released: { covered_by: none }
  locked_down: { covered_by: none }
  unlocked: { covered_by: none }
  normal: { covered_by: device }
convention:
  parameters:
    root: { title: Topic of ring-mqtt, default: ring }
    location: { title: Id of the location }
    intercom: { title: Id of the intercom }
  availability:
    - { topic: '{root}/{location}/intercom/{intercom}/status', online: . == "online" }
  state:
    lock:
      - topic: '{root}/{location}/intercom/{intercom}/lock/state'
        value: 'if . == "LOCKED" then "locked" elif . == "UNLOCKED" then "unlocked" else "unknown" end'
  events:
    called:
      - { topic: '{root}/{location}/intercom/{intercom}/ding/state', when: . == "ON", data: '{}' }
  commands:
    unlock:
      publish: { topic: '{root}/{location}/intercom/{intercom}/lock/command', payload: '"UNLOCK"' }
      bounded_by: { setting: door release time of the intercom }
