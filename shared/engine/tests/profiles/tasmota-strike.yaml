source: >-
  tasmota/docs 9849ab94 (MQTT.md, Commands.md)
parameters: { exit_switch: 'Switch1' }
subscribes: ['cmnd/door/#']
messages:
  - topic: 'tele/door/LWT'
    payload: 'Offline'
    retained: true
    means: ['offline']
  - topic: 'stat/door/POWER'
    payload: 'ON'
    means: ['lock=unlocked']
  - topic: 'tele/door/STATE'
    payload: '{"Time":"1970-01-01T00:02:10","POWER":"OFF"}'
    no_clock: true
    means: ['lock=locked']
  - topic: 'stat/door/RESULT'
    payload: '{"POWER":"ON"}'
    means: ['release Done', 'unlock Done', 'unlock-long Done']
  - topic: 'stat/door/RESULT'
    payload: '{"POWER1":"OFF"}'
    means: ['lock Done', 'resume Done']
  - topic: 'stat/door/RESULT'
    payload: '{"Switch1":{"Action":"ON"}}'
    means: ['exit-requested {}']
  - topic: 'tasmota/discovery/A1B2C3/config'
    payload: '{"t":"door"}'
    retained: true
    means: []
commands:
  lock: 'cmnd/door/Power1 OFF'
  release: 'cmnd/door/Backlog PulseTime1 0; Power1 ON'
  resume: 'cmnd/door/Backlog Power1 OFF; PulseTime1 30'
  unlock: 'cmnd/door/Backlog PulseTime1 30; Power1 ON'
  unlock-long: 'cmnd/door/Backlog PulseTime1 100; Power1 ON'
