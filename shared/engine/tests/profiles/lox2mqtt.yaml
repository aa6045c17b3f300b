source: >-
  nufke/LoxBerry-Plugin-Lox2MQTT 55d5e3e (README.md, bin/lib/Adaptor.js)
subscribes: ['loxone/+/+/cmd', 'loxone/+/+/+/cmd']
messages:
  - topic: 'loxone/0123456789AB/structure'
    payload: '{"controls":{}}'
    means: []
