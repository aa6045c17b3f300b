source: >-
  The API reference for Shelly Gen1 (Shelly1: MQTT)
subscribes: ['shellies/door/relay/0/command', 'shellies/door/command', 'shellies/command']
messages:
  - topic: 'shellies/door/online'
    payload: 'true'
    means: ['online']
  - topic: 'shellies/door/relay/0'
    payload: 'on'
    means: ['lock=unlocked']
  - topic: 'shellies/door/relay/0'
    payload: 'overpower'
    means: ['lock=locked']
  - topic: 'shellies/door/input/0'
    payload: '1'
    means: ['open=true']
  - topic: 'shellies/door/input/0'
    payload: '0'
    means: ['open=false']
  - topic: 'shellies/door/input_event/0'
    payload: '{"event":"S","event_cnt":2}'
    means: []
commands:
  lock: 'shellies/door/relay/0/command off'
  unlock: 'shellies/door/relay/0/command on'
