source: >-
  tasmota/docs 9849ab94 (MQTT.md, Commands.md); the PN532 message as in the documentation of MQTT tags in Home Assistant
subscribes: ['cmnd/door/#']
messages:
  - topic: 'tele/door/LWT'
    payload: 'Offline'
    retained: true
    means: ['offline']
  - topic: 'tele/door/SENSOR'
    payload: '{"Time":"1970-01-01T00:02:10","PN532":{"UID":"04A1B2C3","DATA":""}}'
    no_clock: true
    means: ['presented {"card":"04A1B2C3"}']
