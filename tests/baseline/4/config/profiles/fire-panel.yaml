# `fire-confirmed` starts the fire release and the evacuation of its building.
kind: profile
name: fire-panel
version: 1
title: Fire alarm panel
# A panel without a connection is a fault of its own: report it early.
lost_after_ms: 5000
capabilities:
  - id: panel
    type: alarm
    state:
      status: { stale_after_ms: 120000 }
    events:
      fire-suspected: { title: One detector has triggered, alarm: true }
      fire-confirmed: { title: A second detector or a person has confirmed the fire, alarm: true }
