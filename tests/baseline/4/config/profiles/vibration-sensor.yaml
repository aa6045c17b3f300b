kind: profile
name: vibration-sensor
version: 1
title: Vibration sensor of a machine
capabilities:
  - id: machine
    type: sensor
    state:
      # Velocity in mm/s.
      vibration: { unit: mm/s, stale_after_ms: 300000 }
