source: >-
  esprfid/esp-rfid 0b2c57f (src/mqtt.esp, README-ADDON.md)
subscribes: ['/rfid/cmd']
messages:
  - topic: '/rfid/send'
    payload: '{"type":"heartbeat","time":1797526000,"hostname":"door"}'
    means: ['online']
  - topic: '/rfid/send'
    payload: '{"type":"access","time":75,"isKnown":"false","access":"Denied","username":"Unknown","uid":"1a2b3c4d","hostname":"door"}'
    no_clock: true
    means: ['presented {"card":"1a2b3c4d"}']
  - topic: '/rfid/send'
    payload: '{"type":"access","time":1797526000,"isKnown":"true","access":"Always","username":"Button","uid":" ","hostname":"door"}'
    means: []
