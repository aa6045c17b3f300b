# A Shelly Door/Window sensor. It sleeps, and reports when the door moves and every few hours.
kind: profile
name: shelly-gen1-contact
version: 1
title: Shelly Door/Window sensor
lost_after_ms: 46800000
capabilities:
  - id: contact
    type: sensor
    state:
      open: { stale_after_ms: 46800000 }
      battery: { unit: '%', stale_after_ms: 46800000 }
convention:
  parameters:
    prefix: { title: 'Topics of the device, e.g. shellies/shellydw2-A1B2C3', default: 'shellies/{name}' }
  state:
    open:
      - { topic: '{prefix}/sensor/state', value: 'if . == "open" then true elif . == "close" then false else "unknown" end' }
    battery:
      - { topic: '{prefix}/sensor/battery', value: . }
  extra_topics:
    publishes: ['{prefix}/#', 'shellies/announce']
    subscribes: ['{prefix}/command', 'shellies/command']
