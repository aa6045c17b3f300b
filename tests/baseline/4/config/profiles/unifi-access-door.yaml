# A door of UniFi Access, connected through homebridge-unifi-access. Its `lock/set` opens with `false`, until `true` locks the door again.
kind: profile
name: unifi-access-door
version: 3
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
      exit-requested: { title: The exit button was pressed }
    commands:
      unlock:
        class: opening
        expiry_ms: 3000
        bound: { mode: { ended_by: lock } }
        ack: none
        confirm: { property: lock, becomes: unlocked, within_ms: 5000 }
      lock: { class: securing, expiry_ms: 30000, ack: none, confirm: { property: lock, becomes: locked, within_ms: 5000 } }
# `lock` returns the door to the rules and schedules of UniFi Access, which still open it in a lockdown: the plugin cannot lock it down.
# Many strikes are not rated for continuous current and burn out when they are held open: see the data sheet, and otherwise set
# `modes: { released: none, unlocked: none }` at the door.
modes:
  released: { covered_by: device, set_by: unlock, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  locked_down: { covered_by: none, set_by: lock }
  unlocked: { covered_by: device, set_by: unlock, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  normal: { covered_by: device, set_by: lock }
convention:
  parameters:
    root: { title: mqttTopic of the plugin, default: unifi/access }
    mac: { title: MAC address of the hub without colons }
    exit_when: { title: 'What `rex` reports while the exit button is pressed: false for a closing contact, true for an opening one', default: none }
  availability:
    - { topic: '{root}/availability', online: . == "online" }
    - { topic: '{root}/{mac}/availability', online: . == "online" }
  state:
    lock:
      - { topic: '{root}/{mac}/lock', value: 'if . == true then "locked" elif . == false then "unlocked" else "unknown" end' }
    open:
      # `unknown`: no door position sensor is connected.
      - { topic: '{root}/{mac}/dps', value: 'if type == "boolean" then . else "unknown" end' }
  events:
    called:
      - { topic: '{root}/{mac}/doorbell', when: . == true, data: '{}' }
    exit-requested:
      - { topic: '{root}/{mac}/rex', when: 'type == "boolean" and tostring == $device.parameters.exit_when', data: '{ opened: true }' }
  commands:
    unlock:
      publish: { topic: '{root}/{mac}/lock/set', payload: '"false"' }
    lock:
      publish: { topic: '{root}/{mac}/lock/set', payload: '"true"' }
