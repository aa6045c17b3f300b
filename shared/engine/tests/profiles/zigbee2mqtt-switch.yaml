source: >-
  Koenkk/zigbee2mqtt 1a55ed733 (lib/mqtt.ts), its documentation (mqtt_topics_and_messages.md)
bridge: zigbee2mqtt-bridge
subscribes: ['zigbee2mqtt/#']
messages:
  - topic: 'zigbee2mqtt/bridge/state'
    payload: '{"state":"online"}'
    retained: true
    means: ['online']
  - topic: 'zigbee2mqtt/door/availability'
    payload: '{"state":"offline"}'
    retained: true
    means: ['offline']
  - topic: 'zigbee2mqtt/door'
    payload: '{"state":"ON","linkquality":80}'
    means: ['on=true']
  - topic: 'zigbee2mqtt/door'
    payload: '{"linkquality":80}'
    means: []
commands:
  turnOff: 'zigbee2mqtt/door/set {"state":"OFF"}'
  turnOn: 'zigbee2mqtt/door/set {"state":"ON"}'
