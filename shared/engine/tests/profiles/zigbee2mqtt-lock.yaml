source: >-
  Koenkk/zigbee2mqtt 1a55ed733 (lib/mqtt.ts), its documentation (mqtt_topics_and_messages.md), Koenkk/zigbee-herdsman-converters
  72e1cdc07 (fromZigbee.ts)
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
  - topic: 'zigbee2mqtt/bridge/devices'
    payload: '[{"friendly_name":"door"}]'
    retained: true
    means: ['online']
  - topic: 'zigbee2mqtt/bridge/devices'
    payload: '[{"friendly_name":"Door"}]'
    retained: true
    means: ['offline']
  - topic: 'zigbee2mqtt/door'
    payload: '{"action":null,"action_user":null,"battery":36,"lock_state":"locked","state":"UNLOCK"}'
    means: ['battery=36', 'lock=locked']
  - topic: 'zigbee2mqtt/door'
    payload: '{"lock_state":"not_fully_locked"}'
    means: ['lock=jammed']
  - topic: 'zigbee2mqtt/door'
    payload: '{"lock_state":null}'
    means: ['lock=unknown']
  - topic: 'zigbee2mqtt/door'
    payload: '{"action":"unlock","action_source_name":"keypad","action_user":2,"lock_state":"unlocked"}'
    means: ['lock=unlocked', 'admitted {"holder":"hq/door user 2","method":"keypad","user":2}']
  - topic: 'zigbee2mqtt/door'
    payload: '{"action":"unlock","action_source_name":"rf","action_user":65535}'
    means: ['unlocked {"by":"rf","user":65535}']
  - topic: 'zigbee2mqtt/door'
    payload: '{"action":"unlock_failure_invalid_pin_or_id","action_source_name":"keypad","action_user":65535}'
    means: ['refused {"method":"keypad","reason":"invalid_pin_or_id","user":65535}']
  - topic: 'zigbee2mqtt/door'
    payload: '{"action":"key_unlock"}'
    means: ['unlocked {"by":"key","user":null}']
  - topic: 'zigbee2mqtt/door'
    payload: '{"action":"pin_code_added","action_user":3}'
    means: []
commands:
  lock: 'zigbee2mqtt/door/set {"state":"LOCK"}'
  unlock: 'zigbee2mqtt/door/set {"state":"UNLOCK"}'
