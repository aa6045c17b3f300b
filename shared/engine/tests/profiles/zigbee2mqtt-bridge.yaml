source: >-
  Koenkk/zigbee2mqtt 1a55ed733 (lib/mqtt.ts), its documentation (mqtt_topics_and_messages.md)
subscribes: ['zigbee2mqtt/#']
messages:
  - topic: 'zigbee2mqtt/bridge/state'
    payload: '{"state":"online"}'
    retained: true
    means: ['state=online']
  - topic: 'zigbee2mqtt/bridge/state'
    payload: 'offline'
    retained: true
    means: ['state=offline']
  - topic: 'zigbee2mqtt/bridge/devices'
    payload: '[{"type":"Coordinator","friendly_name":"Coordinator"},{"type":"EndDevice","ieee_address":"0x00158d0000000001","friendly_name":"Nursery Lock","supported":true,"definition":{"description":"Same model","exposes":[{"type":"lock","features":[{"property":"state"}]}]}},{"type":"EndDevice","ieee_address":"0x00158d0000000002","friendly_name":"药房","supported":true,"definition":{"description":"Same model","exposes":[{"type":"lock","features":[{"property":"state"}]}]}},{"type":"EndDevice","ieee_address":"0x00158d0000000003","friendly_name":"病房","supported":true,"definition":{"description":"Same model","exposes":[{"type":"lock","features":[{"property":"state"}]}]}}]'
    retained: true
    means: ['Nursery-Lock is zigbee2mqtt-lock: Nursery Lock', '0x00158d0000000002 is zigbee2mqtt-lock: 药房', '0x00158d0000000003 is zigbee2mqtt-lock: 病房']
  - topic: 'zigbee2mqtt/bridge/devices'
    payload: '[{"type":"EndDevice","ieee_address":"0x00158d0000000004","friendly_name":"hall/window","supported":true,"definition":{"description":"Same model","exposes":[{"type":"binary","property":"contact"}]}},{"type":"EndDevice","ieee_address":"0x00158d0000000005","friendly_name":"lamp","supported":true,"definition":{"description":"Same model","exposes":[{"type":"light"}]}},{"type":"EndDevice","ieee_address":"0x00158d0000000006","friendly_name":"air","supported":true,"definition":{"description":"Same model","exposes":[{"property":"temperature"}]}}]'
    retained: true
    means: ['hall-window is zigbee2mqtt-contact: hall/window', 'lamp is zigbee2mqtt-switch: lamp', 'air is zigbee2mqtt-climate: air']
