# An ESP-RFID device as a plain reader: the gateway decides, and the key `opens` of the device names the door. Store no users on it, because
# it would switch its own relay for them. It reports the serial number of a card, in hexadecimal.
kind: profile
name: esp-rfid-reader
version: 1
title: ESP-RFID as a reader
capabilities:
  - id: reader
    type: reader
    events:
      presented: { title: A card was presented }
convention:
  parameters:
    topic: { title: MQTT topic of the device, default: /rfid }
    door: { title: Host name of the device, default: '{name}' }
  availability:
    - topic: '{topic}/send'
      when: (.type == "heartbeat" or .type == "hearthbeat" or .type == "boot") and (.door // .hostname // $device.parameters.door) == $device.parameters.door
      online: 'true'
  events:
    # The device sends a reading at once or never, so the time of reception applies. A blank `uid` is its button or a command.
    presented:
      - topic: '{topic}/send'
        when: .type == "access" and (.door // .hostname // $device.parameters.door) == $device.parameters.door and (.uid // " ") != " "
        data: '{ card: .uid }'
        id: '"\(.time)-card"'
  extra_topics:
    subscribes: ['{topic}/cmd']
