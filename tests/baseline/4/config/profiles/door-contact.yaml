# Reports whether a door is open.
kind: profile
name: door-contact
version: 1
title: Door contact
capabilities:
  - id: contact
    type: sensor
    state:
      open: { stale_after_ms: 3600000 }
    events:
      opened: { title: The door was opened }
      closed: { title: The door was closed }
      forced: { title: The door was opened without authorisation, alarm: true }
      held: { title: The door has been open for too long, alarm: true }
