source: >-
  tsightler/ring-mqtt 59aab41 (lib/mqtt.js, devices/base-ring-device.js)
subscribes: ['homeassistant/status', 'hass/status', 'hassio/status', 'ring/l1/intercom/i1/lock/command']
messages:
  - topic: 'homeassistant/lock/l1/i1_lock/config'
    payload: '{"name":"Lock"}'
    means: []
