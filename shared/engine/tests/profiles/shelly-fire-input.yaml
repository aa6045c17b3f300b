source: >-
  shelly-api-docs.shelly.cloud/gen2 (RPCChannels, Notifications, MQTTSetup)
parameters: { contact: 'normally-open' }
subscribes: ['shelly-door/rpc']
messages:
  - topic: 'shelly-door/online'
    payload: 'true'
    retained: true
    means: ['online']
  - topic: 'shelly-door/events/rpc'
    payload: '{"src":"shellyplus1-a8","method":"NotifyStatus","params":{"ts":12.5,"input:0":{"id":0,"state":true}}}'
    no_clock: true
    means: ['input=active']
  - topic: 'shelly-door/spalla/rpc'
    payload: '{"id":"k1","result":{"id":0,"state":false}}'
    means: ['input=inactive']
  - topic: 'shelly-door/spalla/rpc'
    payload: '{"id":"k1","error":{"code":-105}}'
    means: ['input=unknown']
commands:
  read: 'shelly-door/rpc {"id":"k1","method":"Input.GetStatus","params":{"id":0},"src":"shelly-door/spalla"}'
