source: >-
  1technophile/OpenMQTTGateway 0677a671 (docs/use/rf.md)
bridge: openmqttgateway
parameters: { open: '1315156', closed: '1315159' }
messages:
  - topic: 'home/OpenMQTTGateway/LWT'
    payload: 'online'
    retained: true
    means: ['online']
  - topic: 'home/OpenMQTTGateway/433toMQTT'
    payload: '{"value":1315156,"protocol":1,"length":24,"delay":317}'
    means: ['open=true']
  - topic: 'home/OpenMQTTGateway/433toMQTT'
    payload: '{"value":1315159,"protocol":1,"length":24,"delay":317}'
    means: ['open=false']
  - topic: 'home/OpenMQTTGateway/433toMQTT'
    payload: '{"value":42,"protocol":1,"length":24,"delay":317}'
    means: []
