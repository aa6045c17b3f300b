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
  - topic: 'frigate/door/person'
    payload: '3'
    means: ['people=3']
  - topic: 'frigate/door/detect/state'
    payload: 'ON'
    retained: true
    means: ['detect=true', 'detect-on Done']
  - topic: 'frigate/door/detect/state'
    payload: 'OFF'
    retained: true
    means: ['detect=false', 'detect-off Done']
  - topic: 'frigate/events'
    payload: '{"type":"new","after":{"id":"1-mx","camera":"door","label":"person","score":0.88,"false_positive":false,"start_time":1797526000.5,"current_zones":["yard"]}}'
    means: ['object-seen {"label":"person","plate":null,"score":0.88,"zones":["yard"]} @1797526000500']
  - topic: 'frigate/tracked_object_update'
    payload: '{"type":"lpr","id":"1-mx","name":null,"plate":"123ABC","score":0.95,"camera":"door","timestamp":1797526000.5}'
    means: ['plate-seen {"confidence":0.95,"name":null,"plate":"123ABC"} @1797526000500']
  - topic: 'frigate/tracked_object_update'
    payload: '{"type":"face","id":"1-mx","name":"Ann","score":0.95,"camera":"door","timestamp":1797526000.5}'
    means: ['face-seen {"confidence":0.95,"name":"Ann"} @1797526000500']
commands:
  detect-off: 'frigate/door/detect/set OFF'
  detect-on: 'frigate/door/detect/set ON'
