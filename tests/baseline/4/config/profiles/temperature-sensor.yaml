kind: profile
name: temperature-sensor
version: 1
title: Temperature sensor
capabilities:
  - id: air
    type: sensor
    state:
      temperature: { unit: Cel, stale_after_ms: 60000 }
      humidity: { unit: '%', stale_after_ms: 60000 }
