# Temperature, humidity and presence sensors, connected through Zigbee2MQTT.
kind: profile
name: zigbee2mqtt-climate
version: 1
title: Zigbee sensor
capabilities:
  - id: air
    type: sensor
    state:
      temperature: { unit: Cel, stale_after_ms: 7200000 }
      humidity: { unit: '%', stale_after_ms: 7200000 }
      occupancy: { stale_after_ms: 7200000 }
      battery: { unit: '%', stale_after_ms: 90000000 }
convention:
  parameters:
    base: { title: base_topic of Zigbee2MQTT, default: zigbee2mqtt }
    friendly_name: { title: friendly_name in Zigbee2MQTT, default: '{name}' }
  availability:
    - { topic: '{base}/bridge/state', online: '(.state? // .) == "online"' }
    - { topic: '{base}/{friendly_name}/availability', online: '(.state? // .) == "online"' }
  state:
    temperature: [{ topic: '{base}/{friendly_name}', value: .temperature }]
    humidity: [{ topic: '{base}/{friendly_name}', value: .humidity }]
    occupancy: [{ topic: '{base}/{friendly_name}', value: .occupancy }]
    battery: [{ topic: '{base}/{friendly_name}', value: .battery }]
