# A door with a KNX actuator and a door contact, connected through knx-mqtt (messages as `value` or `json`). The time function of the actuator
# ends each opening. Parameters are group addresses, e.g. release=1/2/3.
kind: profile
name: knx-door
version: 3
title: KNX door opener
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      open: { stale_after_ms: 86400000 }
    commands:
      open:
        class: opening
        expiry_ms: 3000
        bound: { device: { pulse_ms: 5000 } }
        ack: none
        confirm: { property: open, becomes: true, within_ms: 10000 }
# The time function ends every opening, and any device on the bus can write to the group address. If none does, set
# `modes: { locked_down: gateway }` at the door.
modes:
  released: { covered_by: none }
  locked_down: { covered_by: none }
  unlocked: { covered_by: none }
  normal: { covered_by: device }
convention:
  parameters:
    prefix: { title: Topic prefix of the gateway, default: knx }
    release: { title: Group address that opens the door }
    contact: { title: 'Group address of the door contact, true if the door is open' }
  state:
    open:
      - topic: '{prefix}/{contact}'
        # The word depends on the datapoint type. As a boolean, 1.009 is true for a closed door: have it sent as text.
        value: >-
          if type == "object" then .value else . end | tostring | ascii_downcase
          | if . == "true" or . == "1" or . == "on" or . == "open" then true
            elif . == "false" or . == "0" or . == "off" or . == "close" or . == "closed" then false else "unknown" end
  commands:
    open:
      publish: { topic: '{prefix}/{release}/write', payload: '"true"' }
      bounded_by: { setting: time function of the actuator }
