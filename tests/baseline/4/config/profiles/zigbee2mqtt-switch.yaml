# A lamp or a socket, connected through Zigbee2MQTT. Do not use it for a relay that opens a door.
kind: profile
name: zigbee2mqtt-switch
version: 1
title: Zigbee lamp or socket
capabilities:
  - id: switch
    type: switch
    state:
      on: { stale_after_ms: 90000000 }
    commands:
      turnOn: { class: neutral, expiry_ms: 10000, ack: none, confirm: { property: on, becomes: true, within_ms: 5000 } }
      turnOff: { class: neutral, expiry_ms: 10000, ack: none, confirm: { property: on, becomes: false, within_ms: 5000 } }
convention:
  parameters:
    base: { title: base_topic of Zigbee2MQTT, default: zigbee2mqtt }
    friendly_name: { title: friendly_name in Zigbee2MQTT, default: '{name}' }
  availability:
    - { topic: '{base}/bridge/state', online: '(.state? // .) == "online"' }
    - { topic: '{base}/{friendly_name}/availability', online: '(.state? // .) == "online"' }
  state:
    on:
      - { topic: '{base}/{friendly_name}', value: '.state | if . == "ON" then true elif . == "OFF" then false else null end' }
  commands:
    turnOn:
      publish: { topic: '{base}/{friendly_name}/set', payload: '{ state: "ON" }' }
    turnOff:
      publish: { topic: '{base}/{friendly_name}/set', payload: '{ state: "OFF" }' }
