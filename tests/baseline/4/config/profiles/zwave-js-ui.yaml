# The login of Z-Wave JS UI, for all its locks. It subscribes to the commands of all nodes with wildcards.
kind: profile
name: zwave-js-ui
version: 1
title: Z-Wave JS UI
convention:
  bridge: true
  parameters:
    prefix: { title: MQTT prefix of Z-Wave JS UI, default: zwave }
  extra_topics:
    publishes: ['{prefix}/#']
    subscribes: ['{prefix}/#']
