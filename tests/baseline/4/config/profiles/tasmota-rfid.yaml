# A PN532 (13.56 MHz) or RDM6300 (125 kHz) reader on a Tasmota device. It reports the serial number of a card, in hexadecimal. The key `opens`
# of the device names the door. Settings on the device: FullTopic %prefix%/%topic%/, Topic as in `topic`, and SensorRetain 0.
# In a building whose address moves between gateways, enter MqttKeepAlive 5.
kind: profile
name: tasmota-rfid
version: 1
title: PN532 or RDM6300 reader on a Tasmota device
capabilities:
  - id: reader
    type: reader
    events:
      presented: { title: A card was presented }
convention:
  parameters:
    topic: { title: Topic of the device, default: '{name}' }
  availability:
    - { topic: 'tele/{topic}/LWT', online: . == "Online" }
  events:
    # Tasmota sends a reading at once or never, so the time of reception applies. `Time` only identifies repeated messages.
    presented:
      - topic: 'tele/{topic}/SENSOR'
        when: (.PN532.UID // .RDM6300.UID // "") != ""
        data: '{ card: (.PN532.UID // .RDM6300.UID) }'
        id: '"\(.Time)-card"'
  extra_topics:
    publishes: ['tele/{topic}/#', 'stat/{topic}/#', 'tasmota/discovery/#']
    subscribes: ['cmnd/{topic}/#']
