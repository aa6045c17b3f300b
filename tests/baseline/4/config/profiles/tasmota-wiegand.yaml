# A Wiegand reader or keypad on a Tasmota device. The key `opens` of the device names the door.
# Settings on the device: FullTopic %prefix%/%topic%/, Topic as in `topic`, SensorRetain 0, and the defaults SetOption123 0 (decimal numbers)
# and SetOption124 0 (keys are collected until # or *). Tasmota checks and removes the parity of 24, 26, 32 and 34 bits, and reports the rest
# as one number. It also reports a PIN as a number: a PIN must not begin with 0, and can have nine digits at most.
# In a building whose address moves between gateways, enter MqttKeepAlive 5.
kind: profile
name: tasmota-wiegand
version: 1
title: Wiegand reader on a Tasmota device
capabilities:
  - id: reader
    type: reader
    events:
      presented: { title: A card or a PIN was presented }
convention:
  parameters:
    topic: { title: Topic of the device, default: '{name}' }
  availability:
    - { topic: 'tele/{topic}/LWT', online: . == "Online" }
  events:
    # Tasmota sends a reading at once or never, so the time of reception applies. `Time` only identifies repeated messages.
    presented:
      # `UID` is 0 after a parity error, and for # without digits.
      - topic: 'tele/{topic}/SENSOR'
        when: .Wiegand | (.UID | type) == "number" and .UID > 0 and .Size > 8
        data: '{ card: (.Wiegand.UID | tostring) }'
        id: '"\(.Time)-card"'
      - topic: 'tele/{topic}/SENSOR'
        when: .Wiegand | (.UID | type) == "number" and .UID > 0 and (.Size == 4 or .Size == 8)
        data: '{ pin: (.Wiegand.UID | tostring) }'
        id: '"\(.Time)-pin"'
  extra_topics:
    publishes: ['tele/{topic}/#', 'stat/{topic}/#', 'tasmota/discovery/#']
    subscribes: ['cmnd/{topic}/#']
