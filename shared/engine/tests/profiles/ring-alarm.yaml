source: >-
  tsightler/ring-mqtt 59aab41 (lib/mqtt.js, devices/base-ring-device.js, security-panel.js)
bridge: ring-mqtt
parameters: { location: 'l1', panel: 'p1' }
subscribes: ['ring/l1/alarm/p1/alarm/command', 'ring/l1/alarm/p1/siren/command']
messages:
  - topic: 'ring/l1/alarm/p1/status'
    payload: 'online'
    means: ['online']
  - topic: 'ring/l1/alarm/p1/alarm/state'
    payload: 'armed_away'
    means: ['mode=armed_away']
  - topic: 'ring/l1/alarm/p1/alarm/state'
    payload: 'arming'
    means: ['mode=arming']
commands:
  arm: 'ring/l1/alarm/p1/alarm/command ARM_AWAY'
  armHome: 'ring/l1/alarm/p1/alarm/command ARM_HOME'
  disarm: 'ring/l1/alarm/p1/alarm/command DISARM'
