source: >-
  homieiot/convention 063301d6 (convention.md)
subscribes: ['homie/5/door/lock/locked/set']
messages:
  - topic: 'homie/5/door/$state'
    payload: 'ready'
    retained: true
    means: ['online']
  - topic: 'homie/5/door/$state'
    payload: 'lost'
    retained: true
    means: ['offline']
  - topic: 'homie/5/door/lock/locked'
    payload: 'true'
    retained: true
    means: ['lock=locked']
  - topic: 'homie/5/door/lock/locked/$target'
    payload: 'false'
    means: ['unlock Accepted']
  - topic: 'homie/5/door/lock/locked/$target'
    payload: 'true'
    means: ['lock Accepted']
commands:
  lock: 'homie/5/door/lock/locked/set true'
  unlock: 'homie/5/door/lock/locked/set false'
