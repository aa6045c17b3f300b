source: >-
  No vendor: any service below its root
subscribes: ['door/#']
messages:
  - topic: 'door/anything'
    payload: '1'
    means: []
