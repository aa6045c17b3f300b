source: >-
  tsightler/ring-mqtt 59aab41 (lib/mqtt.js, devices/base-ring-device.js, intercom.js)
bridge: ring-mqtt
parameters: { location: 'l1', intercom: 'i1' }
subscribes: ['ring/l1/intercom/i1/lock/command']
messages:
  - topic: 'ring/l1/intercom/i1/status'
    payload: 'offline'
    means: ['offline']
  - topic: 'ring/l1/intercom/i1/lock/state'
    payload: 'LOCKED'
    means: ['lock=locked']
  - topic: 'ring/l1/intercom/i1/lock/state'
    payload: 'UNLOCKED'
    means: ['lock=unlocked']
  - topic: 'ring/l1/intercom/i1/ding/state'
    payload: 'ON'
    means: ['called {}']
  - topic: 'ring/l1/intercom/i1/ding/state'
    payload: 'OFF'
    means: []
commands:
  unlock: 'ring/l1/intercom/i1/lock/command UNLOCK'
