source: >-
  hjdhjd/homebridge-unifi-access abb5dc7 (docs/MQTT.md)
subscribes: ['unifi/access/1234567890AB/lock/set', 'unifi/access/1234567890AB/lock/get', 'unifi/access/1234567890AB/dps/get', 'unifi/access/1234567890AB/doorbell/get']
messages:
  - topic: 'unifi/access/ABCDEF123456/telemetry'
    payload: '{"event":"access.data.device.update"}'
    means: []
