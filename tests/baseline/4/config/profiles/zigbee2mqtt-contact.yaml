# A door contact, connected through Zigbee2MQTT. It sleeps most of the time and reports when the door moves, and about once an hour.
kind: profile
name: zigbee2mqtt-contact
version: 1
title: Zigbee door contact
capabilities:
  - id: contact
    type: sensor
    state:
      open: { stale_after_ms: 7200000 }
      battery: { unit: '%', stale_after_ms: 90000000 }
    events:
      tampered: { title: The housing of the contact was opened, alarm: true }
convention:
  parameters:
    base: { title: base_topic of Zigbee2MQTT, default: zigbee2mqtt }
    friendly_name: { title: friendly_name in Zigbee2MQTT, default: '{name}' }
  availability:
    - { topic: '{base}/bridge/state', online: '(.state? // .) == "online"' }
    - { topic: '{base}/{friendly_name}/availability', online: '(.state? // .) == "online"' }
  state:
    # `contact: true` means closed.
    open:
      - { topic: '{base}/{friendly_name}', value: 'if has("contact") then .contact | if type == "boolean" then not else "unknown" end else null end' }
    battery:
      - { topic: '{base}/{friendly_name}', value: .battery }
  events:
    tampered:
      - { topic: '{base}/{friendly_name}', when: .tamper == true, data: '{ tamper }' }
