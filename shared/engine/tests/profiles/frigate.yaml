source: >-
  blakeblackshear/frigate e3fa7018 (docs/docs/integrations/mqtt.md)
subscribes: ['frigate/#']
messages:
  - topic: 'frigate/available'
    payload: 'stopped'
    retained: true
    means: ['offline', 'status=stopped']
  - topic: 'frigate/yard/status/detect'
    payload: 'online'
    means: ['yard is frigate-camera: ']
