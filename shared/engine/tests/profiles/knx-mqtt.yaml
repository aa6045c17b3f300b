source: >-
  pakerfeldt/knx-mqtt e2e9c38 (README.md, internal/mqtt/client.go)
subscribes: ['knx/+/+/+/+']
messages:
  - topic: 'knx/1/2/5'
    payload: '21.50'
    means: []
