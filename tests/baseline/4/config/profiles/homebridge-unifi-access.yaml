# The login of homebridge-unifi-access, for all doors of one controller.
kind: profile
name: homebridge-unifi-access
version: 1
title: homebridge-unifi-access
convention:
  bridge: true
  parameters:
    root: { title: mqttTopic of the plugin, default: unifi/access }
  extra_topics:
    publishes: ['{root}/#']
    subscribes: ['{root}/#']
