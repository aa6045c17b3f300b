source: >-
  The topics of the Shelly Door/Window sensor, as public integrations read them
subscribes: ['shellies/door/command', 'shellies/command']
messages:
  - topic: 'shellies/door/sensor/state'
    payload: 'open'
    means: ['open=true']
  - topic: 'shellies/door/sensor/state'
    payload: 'close'
    means: ['open=false']
  - topic: 'shellies/door/sensor/battery'
    payload: '97'
    means: ['battery=97']
