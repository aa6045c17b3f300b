# The login of knx-mqtt, for all its doors. It subscribes to all group addresses with wildcards.
kind: profile
name: knx-mqtt
version: 1
title: knx-mqtt
convention:
  bridge: true
  parameters:
    prefix: { title: Topic prefix of the gateway, default: knx }
  extra_topics:
    publishes: ['{prefix}/#']
    subscribes: ['{prefix}/#']
