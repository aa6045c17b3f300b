# A 433 MHz door contact, received by OpenMQTTGateway. Such sensors send fixed codes, which anybody can repeat: never use them to open a door.
kind: profile
name: openmqttgateway-contact
version: 1
title: Radio door contact
capabilities:
  - id: contact
    type: sensor
    state:
      open: { stale_after_ms: 86400000 }
convention:
  parameters:
    gateway: { title: 'Base topic and name of the gateway', default: home/OpenMQTTGateway }
    open: { title: Code that the contact sends when the door opens }
    closed: { title: Code that it sends when the door closes }
  availability:
    - { topic: '{gateway}/LWT', online: . == "online" }
  state:
    open:
      # The topic has the codes of all transmitters.
      - topic: '{gateway}/433toMQTT'
        value: '.value | tostring | if . == $device.parameters.open then true elif . == $device.parameters.closed then false else null end'
