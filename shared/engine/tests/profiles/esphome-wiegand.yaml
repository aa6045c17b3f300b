source: >-
  The configuration that the profile describes; esphome/esphome-docs bac5e2ab (components/wiegand.rst)
messages:
  - topic: 'door/status'
    payload: 'offline'
    retained: true
    means: ['offline']
  - topic: 'door/wiegand'
    payload: '{"id":71,"bits":"2f623ae","length":26}'
    means: ['presented {"bits":"2f623ae","length":26}']
  - topic: 'door/wiegand'
    payload: '{"id":72,"bits":"4","length":4}'
    means: []
  - topic: 'door/wiegand'
    payload: '{"id":74,"pin":"0815"}'
    means: ['presented {"pin":"0815"}']
