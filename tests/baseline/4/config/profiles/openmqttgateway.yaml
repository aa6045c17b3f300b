# The login of an OpenMQTTGateway, for all radio contacts that it receives.
kind: profile
name: openmqttgateway
version: 1
title: OpenMQTTGateway
convention:
  bridge: true
  parameters:
    gateway: { title: 'Base topic and name of the gateway', default: home/OpenMQTTGateway }
  extra_topics:
    publishes: ['{gateway}/#']
    subscribes: ['{gateway}/#']
