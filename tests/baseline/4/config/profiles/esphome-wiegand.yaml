# A Wiegand reader or keypad on an ESPHome device. The key `opens` of the device names the door.
# The component `wiegand` has no topic of its own. Publish JSON on `PREFIX/wiegand` with `mqtt.publish_json`, without `retain`:
# - in `on_raw` of `wiegand`: `bits`, the variable `value` as hexadecimal text, and `length`, the variable `bits`;
# - in `on_result` of a `key_collector` with the reader as its source: `pin`, the variable `x`;
# - in both: `id`, a random number.
# In a building whose address moves between gateways, set `keepalive: 5s` under `mqtt`.
kind: profile
name: esphome-wiegand
version: 1
title: Wiegand reader on an ESPHome device
capabilities:
  - id: reader
    type: reader
    events:
      presented: { title: A card or a PIN was presented }
convention:
  parameters:
    prefix: { title: topic_prefix of the device, default: '{name}' }
  availability:
    - { topic: '{prefix}/status', online: . == "online" }
  events:
    presented:
      # `on_raw` also reports each key of a PIN, with 4 or 8 bits.
      - { topic: '{prefix}/wiegand', when: '.bits != null and .length > 8', data: '{ bits: .bits, length: .length }', id: .id }
      - { topic: '{prefix}/wiegand', when: '(.pin // "") != ""', data: '{ pin: .pin }', id: .id }
  extra_topics:
    publishes: ['{prefix}/#']
    subscribes: ['{prefix}/#']
