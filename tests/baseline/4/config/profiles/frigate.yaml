# The login of a Frigate server. Its cameras connect through it: each is declared with this device as its `bridge`.
kind: profile
name: frigate
version: 1
title: Frigate
capabilities:
  - id: server
    type: camera
    state:
      status: { stale_after_ms: 3600000 }
convention:
  bridge: true
  parameters:
    root: { title: topic_prefix of Frigate, default: frigate }
  availability:
    - { topic: '{root}/available', online: . == "online" }
  state:
    status:
      - { topic: '{root}/available', value: . }
  discover:
    - topic: '{root}/+/status/detect'
      propose: '{ name: $levels[-3], profile: "frigate-camera", parameters: { root: $device.parameters.root, camera: $levels[-3] } }'
  extra_topics:
    publishes: ['{root}/#']
    subscribes: ['{root}/#']
