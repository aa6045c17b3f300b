source: >-
  pakerfeldt/knx-mqtt e2e9c38 (README.md, internal/mqtt/client.go), the texts of datapoint types in vapourismo/knx-go
bridge: knx-mqtt
parameters: { release: '1/2/3', contact: '1/2/4' }
subscribes: ['knx/+/+/+/+']
messages:
  - topic: 'knx/1/2/4'
    payload: 'On'
    means: ['open=true']
  - topic: 'knx/1/2/4'
    payload: 'Off'
    means: ['open=false']
  - topic: 'knx/1/2/4'
    payload: 'Open'
    means: ['open=true']
  - topic: 'knx/1/2/4'
    payload: 'Close'
    means: ['open=false']
  - topic: 'knx/1/2/4'
    payload: '{"name":"Front door","value":false}'
    means: ['open=false']
  - topic: 'knx/1/2/4'
    payload: '{"value":"True"}'
    means: ['open=true']
  - topic: 'knx/1/2/4'
    payload: '{"name":"Front door"}'
    means: ['open=unknown']
commands:
  open: 'knx/1/2/3/write true'
