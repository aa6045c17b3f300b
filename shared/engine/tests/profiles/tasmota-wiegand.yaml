source: >-
  arendst/Tasmota 82f81259 (xsns_82_wiegand.ino)
subscribes: ['cmnd/door/#']
messages:
  - topic: 'tele/door/LWT'
    payload: 'Offline'
    retained: true
    means: ['offline']
  - topic: 'tele/door/SENSOR'
    payload: '{"Time":"1970-01-01T00:02:10","Wiegand":{"UID":8065495,"Size":26}}'
    no_clock: true
    means: ['presented {"card":"8065495"}']
  - topic: 'tele/door/SENSOR'
    payload: '{"Time":"1970-01-01T00:02:10","Wiegand":{"UID":4711,"Size":4}}'
    no_clock: true
    means: ['presented {"pin":"4711"}']
  - topic: 'tele/door/SENSOR'
    payload: '{"Time":"1970-01-01T00:02:10","Wiegand":{"UID":0,"Size":26}}'
    means: []
