# The login of an uhppoted-mqtt service. The doors of its Wiegand controllers connect through it: each is declared with this device as its
# `bridge`.
kind: profile
name: uhppoted-gateway
version: 1
title: uhppoted-mqtt
convention:
  bridge: true
  parameters:
    root: { title: Topic root of uhppoted-mqtt, default: uhppoted/gateway }
    replies: { title: Topic for replies, default: uhppoted/reply }
  discover:
    - topic: '{replies}/{site}/{name}'
      when: .message.reply.method == "get-devices"
      propose: >-
        .message.reply.response.devices | keys[] as $id | (1, 2, 3, 4)
        | { name: "controller-\($id)-door-\(.)", profile: "uhppoted-door",
            parameters: { root: $device.parameters.root, replies: $device.parameters.replies, controller: $id, door: tostring } }
  extra_topics:
    publishes: ['{root}/events', '{root}/events/#', '{replies}/#', '{root}/system', '{root}/system/#']
    subscribes: ['{root}/requests/#']
