source: >-
  esphome/esphome 33fdbbe3 (mqtt_component.cpp). The gateway reads announcements itself, not through the convention
subscribes: ['homeassistant/status', 'door/lock/lock/command']
messages:
  - topic: 'homeassistant/lock/door/lock/config'
    payload: '{"name":"Lock","cmd_t":"door/lock/lock/command"}'
    retained: true
    means: []
