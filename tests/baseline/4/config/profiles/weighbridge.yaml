# Weighs vehicles. The event `weight-stable` contains {plate, kg}.
kind: profile
name: weighbridge
version: 1
title: Weighbridge
capabilities:
  - id: scale
    type: sensor
    state:
      weight: { unit: kg, stale_after_ms: 600000 }
    events:
      weight-stable: { title: The weight is stable }
