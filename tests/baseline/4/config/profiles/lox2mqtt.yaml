# The login of Lox2MQTT, for all gates of its Miniservers. It subscribes to the commands of all controls with wildcards.
kind: profile
name: lox2mqtt
version: 1
title: Lox2MQTT
convention:
  bridge: true
  parameters:
    root: { title: Topic of the Miniserver, default: loxone }
  extra_topics:
    publishes: ['{root}/#']
    subscribes: ['{root}/#']
