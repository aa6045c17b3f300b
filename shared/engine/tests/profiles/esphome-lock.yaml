source: >-
  esphome/esphome (esphome/components/mqtt: mqtt_lock.cpp, mqtt_component.cpp)
subscribes: ['door/lock/lock/command']
messages:
  - topic: 'door/status'
    payload: 'offline'
    retained: true
    means: ['offline']
  - topic: 'door/lock/lock/state'
    payload: 'LOCKED'
    retained: true
    means: ['lock=locked']
  - topic: 'door/lock/lock/state'
    payload: 'UNLOCKED'
    retained: true
    means: ['lock=unlocked']
  - topic: 'door/lock/lock/state'
    payload: 'JAMMED'
    retained: true
    means: ['lock=jammed']
  - topic: 'door/lock/lock/state'
    payload: 'NONE'
    retained: true
    means: ['lock=unknown']
commands:
  lock: 'door/lock/lock/command LOCK'
  unlock: 'door/lock/lock/command UNLOCK'
