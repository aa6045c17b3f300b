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
    payload: '{"contact":true,"tamper":false,"battery":97}'
    means: ['battery=97', 'open=false']
  - topic: 'zigbee2mqtt/door'
    payload: '{"contact":false,"tamper":true}'
    means: ['open=true', 'tampered {"tamper":true}']
  - topic: 'zigbee2mqtt/door'
    payload: '{"contact":null}'
    means: ['open=unknown']
