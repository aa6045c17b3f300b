# A door strike on a first-generation Shelly relay, with a door contact on its input. Settings on the device: MQTT, and "Auto off" of the relay
# with the opening time: this firmware cannot limit an opening in the command.
# In a building whose address moves between gateways, set `mqtt_keep_alive` to 5 under /settings.
kind: profile
name: shelly-gen1-strike
version: 2
title: Door strike on a Shelly Gen1 relay
capabilities:
  - id: strike
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 900000 }
    commands:
      unlock:
        class: opening
        expiry_ms: 3000
        bound: { device: { pulse_ms: 3000 } }
        ack: none
        confirm: { property: lock, becomes: unlocked, within_ms: 3000 }
      lock: { class: securing, expiry_ms: 10000, ack: none, confirm: { property: lock, becomes: locked, within_ms: 3000 } }
  - id: contact
    type: sensor
    state:
      open: { stale_after_ms: 900000 }
# "Auto off" ends every opening, so the relay cannot hold the door open. For the lockdown, detach the input from the relay and protect the
# web page with a password.
modes:
  released: { covered_by: none }
  locked_down: { covered_by: gateway, set_by: lock, shown_by: { property: lock, is: locked } }
  unlocked: { covered_by: none }
  normal: { covered_by: gateway }
convention:
  parameters:
    prefix: { title: 'Topics of the device, e.g. shellies/shelly1-A1B2C3', default: 'shellies/{name}' }
  availability:
    - { topic: '{prefix}/online', online: if type == "boolean" then . else null end }
  state:
    lock:
      # `overpower`: the relay switched itself off.
      - { topic: '{prefix}/relay/0', value: 'if . == "on" then "unlocked" elif . == "off" or . == "overpower" then "locked" else "unknown" end' }
    open:
      - { topic: '{prefix}/input/0', value: 'if . == 1 then true elif . == 0 then false else "unknown" end' }
  commands:
    unlock:
      publish: { topic: '{prefix}/relay/0/command', payload: '"on"' }
      bounded_by: { setting: Auto off }
    lock:
      publish: { topic: '{prefix}/relay/0/command', payload: '"off"' }
  extra_topics:
    publishes: ['{prefix}/#', 'shellies/announce']
    subscribes: ['{prefix}/command', 'shellies/command']
