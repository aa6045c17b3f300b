source: >-
  esphome/esphome (esphome/components/mqtt: mqtt_cover.cpp, mqtt_component.cpp)
subscribes: ['door/cover/gate/command']
messages:
  - topic: 'door/status'
    payload: 'offline'
    retained: true
    means: ['offline']
  - topic: 'door/cover/gate/state'
    payload: 'closed'
    retained: true
    means: ['position=closed']
  - topic: 'door/cover/gate/state'
    payload: 'opening'
    retained: true
    means: ['position=opening']
  - topic: 'door/cover/gate/state'
    payload: '{"state":"open","position":40}'
    retained: true
    means: ['position=open']
commands:
  close: 'door/cover/gate/command CLOSE'
  open: 'door/cover/gate/command OPEN'
  stop: 'door/cover/gate/command STOP'
