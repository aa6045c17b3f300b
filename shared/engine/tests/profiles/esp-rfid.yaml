source: >-
  esprfid/esp-rfid 0b2c57f (src/mqtt.esp, README-ADDON.md)
parameters: { ip: '192.0.2.7' }
subscribes: ['/rfid/cmd']
messages:
  - topic: '/rfid/send'
    payload: '{"type":"heartbeat","time":1797526000,"hostname":"door"}'
    means: ['online']
  - topic: '/rfid/send'
    payload: '{"type":"hearthbeat","time":1797526000}'
    means: ['online']
  - topic: '/rfid/send'
    payload: '{"type":"heartbeat","time":1797526000,"hostname":"other"}'
    means: []
  - topic: '/rfid/send'
    payload: '{"type":"access","time":1797526000,"isKnown":"true","access":"Always","username":"vera","uid":"1a2b3c4d","hostname":"door"}'
    means: ['admitted {"card":"1a2b3c4d","holder":"vera (1a2b3c4d)","name":"vera"} @1797526000000']
  - topic: '/rfid/send'
    payload: '{"type":"access","time":1797526000,"isKnown":"true","access":["Disabled","Always"],"username":"vera","uid":"1a2b3c4d","hostname":"door"}'
    means: ['admitted {"card":"1a2b3c4d","holder":"vera (1a2b3c4d)","name":"vera"} @1797526000000']
  - topic: '/rfid/send'
    payload: '{"type":"access","time":1797526000,"isKnown":"true","access":"Expired","username":"vera","uid":"1a2b3c4d","hostname":"door"}'
    means: ['refused {"card":"1a2b3c4d","name":"vera"} @1797526000000']
  - topic: '/rfid/send'
    payload: '{"type":"access","time":1797526000,"isKnown":"false","access":"Denied","username":"Unknown","uid":"1a2b3c4d","hostname":"door"}'
    means: ['refused {"card":"1a2b3c4d","name":"Unknown"} @1797526000000']
  - topic: '/rfid/send'
    payload: '{"type":"access","time":1797526000,"isKnown":"true","access":"Always","username":"Button","uid":" ","hostname":"door"}'
    means: ['exit-requested {"opened":true} @1797526000000']
  - topic: '/rfid/send'
    payload: '{"type":"access","time":1797526000,"isKnown":"true","access":"Always","username":"MQTT","uid":" ","hostname":"door"}'
    means: []
  - topic: '/rfid/send'
    payload: '{"type":"access","time":75,"isKnown":"true","access":"Always","username":"vera","uid":"1a2b3c4d","hostname":"door"}'
    no_clock: true
    means: ['admitted {"card":"1a2b3c4d","holder":"vera (1a2b3c4d)","name":"vera"} @75000']
  - topic: '/rfid/send'
    payload: '{"type":"INFO","src":"door","desc":"Door Open","data":"","time":1797526000,"cmd":"event","hostname":"door"}'
    means: ['open=true @1797526000000']
  - topic: '/rfid/send'
    payload: '{"type":"INFO","src":"door","desc":"Door Closed","data":"","time":80,"cmd":"event","hostname":"door"}'
    no_clock: true
    means: ['open=false @80000']
commands:
  open: '/rfid/cmd {"cmd":"opendoor","doorip":"192.0.2.7"}'
