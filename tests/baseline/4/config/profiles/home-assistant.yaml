# A login for devices that announce themselves with Home Assistant's MQTT discovery: ESPHome, OpenMQTTGateway, Z-Wave JS UI and about twenty
# others. Each announcement becomes a proposal; `spalla device admit` declares the device with a profile that is created from the
# announcement. Before that, the devices can publish only below `root`; afterwards, each may use the topics that it announced.
kind: profile
name: home-assistant
version: 1
title: Devices with Home Assistant discovery
convention:
  bridge: true
  home_assistant: homeassistant
  parameters:
    root: { title: First levels of the topics of the devices, default: '{name}' }
  extra_topics:
    publishes: ['{root}/#']
    subscribes: ['{root}/#']
