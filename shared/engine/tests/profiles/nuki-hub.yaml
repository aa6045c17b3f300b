source: >-
  technyon/nuki_hub 6e0e1aec (README.md, src/NukiNetworkLock.cpp)
subscribes: ['nukihub/lock/action', 'nukihub/maintenance/reset']
needs_clock: Its log is retained, so only the time tells a new entry from an old one.
messages:
  - topic: 'nukihub/maintenance/mqttConnectionState'
    payload: 'offline'
    retained: true
    means: ['offline']
  - topic: 'nukihub/lock/state'
    payload: 'locked'
    retained: true
    means: ['lock=locked']
  - topic: 'nukihub/lock/state'
    payload: 'motorBlocked'
    retained: true
    means: ['lock=jammed']
  - topic: 'nukihub/lock/doorSensorState'
    payload: 'doorOpened'
    retained: true
    means: ['open=true']
  - topic: 'nukihub/lock/doorSensorState'
    payload: 'doorClosed'
    retained: true
    means: ['open=false']
  - topic: 'nukihub/lock/doorSensorState'
    payload: 'unavailable'
    retained: true
    means: ['open=unknown']
  - topic: 'nukihub/lock/commandResult'
    payload: 'success'
    retained: true
    means: ['lock Accepted', 'open Accepted', 'release Accepted', 'resume Accepted']
  - topic: 'nukihub/lock/completionStatus'
    payload: 'motorBlocked'
    retained: true
    means: ['lock Failed', 'open Failed', 'release Failed', 'resume Failed']
  - topic: 'nukihub/lock/log'
    payload: '[{"index":13,"authorizationId":8,"authorizationName":"Vera","timeYear":2026,"timeMonth":12,"timeDay":7,"timeHour":8,"timeMinute":4,"timeSecond":41,"type":"KeypadAction","action":"Unlatch","trigger":"code","completionStatus":"success"}]'
    retained: true
    means: ['admitted {"holder":"Vera","method":"code","name":"Vera"} @1796630681000']
  - topic: 'nukihub/lock/log'
    payload: '[{"index":14,"authorizationId":8,"authorizationName":"Vera","timeYear":2026,"timeMonth":12,"timeDay":7,"timeHour":8,"timeMinute":4,"timeSecond":41,"type":"KeypadAction","action":"Unlatch","trigger":"code","completionStatus":"invalidCode"}]'
    retained: true
    means: ['refused {"name":"Vera","reason":"invalidCode"} @1796630681000']
  - topic: 'nukihub/lock/log'
    payload: '[{"index":15,"authorizationId":8,"authorizationName":"Vera","timeYear":2026,"timeMonth":12,"timeDay":7,"timeHour":8,"timeMinute":4,"timeSecond":41,"type":"KeypadAction","action":"LockNgo","trigger":"arrowkey","completionStatus":"success"}]'
    retained: true
    means: []
  - topic: 'nukihub/lock/log'
    payload: '[{"index":16,"authorizationId":8,"authorizationName":"Vera","timeYear":2026,"timeMonth":12,"timeDay":7,"timeHour":8,"timeMinute":4,"timeSecond":41,"type":"LockAction","action":"Unlock","trigger":"manual","completionStatus":"success"}]'
    retained: true
    means: ['unlocked {"by":"manual","name":"Vera"} @1796630681000']
  - topic: 'nukihub/lock/log'
    payload: '--'
    retained: true
    means: []
commands:
  lock: 'nukihub/lock/action lock'
  open: 'nukihub/lock/action lockNgoUnlatch'
  release: 'nukihub/lock/action unlock'
  resume: 'nukihub/lock/action lock'
