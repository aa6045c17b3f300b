source: >-
  zwave-js/zwave-js-ui db8ea1c5 (api/lib/Gateway.ts, MqttClient.ts, ZwaveClient.ts)
subscribes: ['zwave/+/+/+/+/set', 'zwave/+/+/+/+/+/set', 'zwave/_CLIENTS/ZWAVE_GATEWAY-office/api/#']
messages:
  - topic: 'zwave/_CLIENTS/ZWAVE_GATEWAY-office/status'
    payload: '{"value":false}'
    means: []
