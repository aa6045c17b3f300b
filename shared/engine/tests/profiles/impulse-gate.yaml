source: >-
  No vendor: the installer sets up these topics
subscribes: ['gates/door/relay']
messages:
  - topic: 'gates/door/position'
    payload: 'closed'
    means: ['position=closed']
  - topic: 'gates/door/position'
    payload: 'opening'
    means: ['position=opening']
commands:
  close: 'gates/door/relay ON'
  open: 'gates/door/relay ON'
