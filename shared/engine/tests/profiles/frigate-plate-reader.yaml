source: >-
  blakeblackshear/frigate e3fa7018 (docs/docs/integrations/mqtt.md)
bridge: frigate
subscribes: ['frigate/#']
needs_clock: The time is that of the computer that runs the service.
messages:
  - topic: 'frigate/available'
    payload: 'stopped'
    retained: true
    means: ['offline']
  - topic: 'frigate/tracked_object_update'
    payload: '{"type":"lpr","id":"1-mx","name":null,"plate":"123ABC","score":0.95,"camera":"door","timestamp":1797526000.5}'
    means: ['presented {"plate":"123ABC"} @1797526000500']
  - topic: 'frigate/tracked_object_update'
    payload: '{"type":"lpr","id":"1-mx","name":null,"plate":"123ABC","score":0.6,"camera":"door","timestamp":1797526000.5}'
    means: []
