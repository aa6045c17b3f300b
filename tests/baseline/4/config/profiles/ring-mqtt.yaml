# The login of ring-mqtt, for all its intercoms and panels. It always announces them to Home Assistant too.
kind: profile
name: ring-mqtt
version: 1
title: ring-mqtt
convention:
  bridge: true
  parameters:
    root: { title: Topic of ring-mqtt, default: ring }
  extra_topics:
    publishes: ['{root}/#', 'homeassistant/#']
    subscribes: ['{root}/#', homeassistant/status, hass/status, hassio/status]
