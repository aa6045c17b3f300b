source: >-
  nufke/LoxBerry-Plugin-Lox2MQTT 55d5e3e (README.md, bin/lib/Adaptor.js)
bridge: lox2mqtt
parameters: { serial: '0123456789AB', control: '0f1e-c', position: '0f1e-p' }
subscribes: ['loxone/+/+/cmd', 'loxone/+/+/+/cmd']
messages:
  - topic: 'loxone/0123456789AB/0f1e-p'
    payload: '0.84'
    means: ['position=open']
  - topic: 'loxone/0123456789AB/0f1e-p'
    payload: '0'
    means: ['position=closed']
commands:
  close: 'loxone/0123456789AB/0f1e-c/cmd close'
  open: 'loxone/0123456789AB/0f1e-c/cmd open'
  stop: 'loxone/0123456789AB/0f1e-c/cmd stop'
