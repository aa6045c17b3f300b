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
    payload: '{"temperature":21.5,"humidity":44.7,"battery":80}'
    means: ['battery=80', 'humidity=44.7', 'temperature=21.5']
  - topic: 'zigbee2mqtt/door'
    payload: '{"occupancy":false}'
    means: ['occupancy=false']
