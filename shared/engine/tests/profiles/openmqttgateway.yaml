source: >-
  1technophile/OpenMQTTGateway 0677a671 (docs/use/rf.md)
subscribes: ['home/OpenMQTTGateway/commands/MQTTto433']
messages:
  - topic: 'home/OpenMQTTGateway/433toMQTT'
    payload: '{"value":42,"protocol":1,"length":24,"delay":317}'
    means: []
