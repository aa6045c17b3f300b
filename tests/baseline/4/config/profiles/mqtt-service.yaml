# The login of a service that represents several devices and has no profile of its own: Node-RED, or the Mosquitto of the building
# as an MQTT bridge. Its devices connect through it: each is declared with this device as its `bridge`.
kind: profile
name: mqtt-service
version: 1
title: Service that represents several devices
convention:
  bridge: true
  parameters:
    root: { title: First levels of the topics of the service, default: '{name}' }
  extra_topics:
    publishes: ['{root}/#']
    subscribes: ['{root}/#']
