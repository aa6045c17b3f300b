# The panel of a Ring Alarm, connected through ring-mqtt.
kind: profile
name: ring-alarm
version: 1
title: Ring Alarm
capabilities:
  - id: panel
    type: alarm
    state:
      mode: { stale_after_ms: 86400000 }
    commands:
      arm: { class: securing, expiry_ms: 30000, ack: none, confirm: { property: mode, becomes: armed_away, within_ms: 60000 } }
      armHome: { class: securing, expiry_ms: 30000, ack: none, confirm: { property: mode, becomes: armed_home, within_ms: 60000 } }
      disarm:
        class: opening
        expiry_ms: 3000
        bound: { mode: { ended_by: arm } }
        ack: none
        confirm: { property: mode, becomes: disarmed, within_ms: 10000 }
convention:
  parameters:
    root: { title: Topic of ring-mqtt, default: ring }
    location: { title: Id of the location }
    panel: { title: Id of the panel }
  availability:
    - { topic: '{root}/{location}/alarm/{panel}/status', online: . == "online" }
  state:
    mode:
      # disarmed, armed_home, armed_away, pending or triggered
      - { topic: '{root}/{location}/alarm/{panel}/alarm/state', value: 'if . == null then "unknown" else . end' }
  commands:
    arm:
      publish: { topic: '{root}/{location}/alarm/{panel}/alarm/command', payload: '"ARM_AWAY"' }
    armHome:
      publish: { topic: '{root}/{location}/alarm/{panel}/alarm/command', payload: '"ARM_HOME"' }
    disarm:
      publish: { topic: '{root}/{location}/alarm/{panel}/alarm/command', payload: '"DISARM"' }
