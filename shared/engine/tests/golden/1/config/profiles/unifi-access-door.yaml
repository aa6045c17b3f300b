# A door of UniFi Access, connected through homebridge-unifi-access. Its `lock/set` opens with `false`, until `true` locks the door again.
kind: profile
name: unifi-access-door
version: 1
title: Door of UniFi Access
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 86400000 }
      open: { stale_after_ms: 86400000 }
    events:
      called: { title: Somebody rang at the door }
    commands:
      unlock:
        class: opening
        expiry_ms: 3000
        bound: { mode: { ended_by: lock } }
        ack: none
        confirm: { property: lock, becomes: unlocked, within_ms: 5000 }
      lock: { class: securing, expiry_ms: 30000, ack: none, confirm: { property: lock, becomes: locked, within_ms: 5000 } }
convention:
  parameters:
    root: { title: mqttTopic of the plugin, default: unifi/access }
    mac: { title: MAC address of the hub without colons }
  state:
    lock:
      - { topic: '{root}/{mac}/lock', value: 'if . == true then "locked" elif . == false then "unlocked" else "unknown" end' }
    open:
      # `unknown`: no door position sensor is connected.
      - { topic: '{root}/{mac}/dps', value: 'if type == "boolean" then . else "unknown" end' }
  events:
    called:
      - { topic: '{root}/{mac}/doorbell', when: . == true, data: '{}' }
  commands:
    unlock:
      publish: { topic: '{root}/{mac}/lock/set', payload: '"false"' }
    lock:
      publish: { topic: '{root}/{mac}/lock/set', payload: '"true"' }
