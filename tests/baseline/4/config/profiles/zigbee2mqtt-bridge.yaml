# The login of a Zigbee2MQTT service. Its Zigbee devices connect through it: each is declared with this device as its `bridge`.
# In a building whose address moves between gateways, set `keepalive: 5` under `mqtt`.
kind: profile
name: zigbee2mqtt-bridge
version: 2
title: Zigbee2MQTT
capabilities:
  - id: bridge
    type: sensor
    state:
      state: { stale_after_ms: 3600000 }
convention:
  bridge: true
  parameters:
    base: { title: base_topic of Zigbee2MQTT, default: zigbee2mqtt }
  state:
    state:
      - { topic: '{base}/bridge/state', value: '.state? // .' }
  discover:
    - topic: '{base}/bridge/devices'
      propose: >-
        .[] | select(.type != "Coordinator" and .supported != false)
        | ([.definition.exposes[]? | .type, .property, (.features[]?.property)] | map(select(. != null))) as $can
        | (.friendly_name | gsub("[ /]"; "-")) as $name
        | { name: (if $name | test("^[A-Za-z0-9_.-]+$") then $name else .ieee_address // ($name | gsub("[^A-Za-z0-9_.-]"; "-")) end),
            title: .friendly_name,
            parameters: { base: $device.parameters.base, friendly_name: .friendly_name },
            profile: (if ($can | index("lock")) then "zigbee2mqtt-lock" elif ($can | index("contact")) then "zigbee2mqtt-contact"
                      elif ($can | index("light") or index("switch")) then "zigbee2mqtt-switch"
                      else "zigbee2mqtt-climate" end) }
  extra_topics:
    publishes: ['{base}/#']
    # Zigbee2MQTT subscribes to its whole base topic. The gateway sends only commands there.
    subscribes: ['{base}/#']
