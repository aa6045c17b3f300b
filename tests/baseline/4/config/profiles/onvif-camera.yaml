# A camera that publishes its ONVIF analytics as JSON over MQTT. Some vendors publish a single item as a list, others as an object; both are
# supported.
kind: profile
name: onvif-camera
version: 1
title: ONVIF camera with analytics
capabilities:
  - id: camera
    type: camera
    events:
      line-crossed: { title: Something crossed a line }
convention:
  parameters:
    prefix: { title: MQTT topic prefix of the camera, default: '{name}' }
  events:
    line-crossed:
      - topic: '{prefix}/onvif-ej/RuleEngine/LineDetector/Crossed/#'
        data: >-
          def first_of: if type == "array" then .[0] else . end;
          (.Data.Object | first_of | .Object? // . | first_of) as $object
          | { rule: (.Source.Rule // $levels[-1]), object: $object."@ObjectId",
              class: ($object.Appearance.Class.Type? | first_of | if type == "object" then ."#text" else . end) }
        time: .UtcTime
  extra_topics:
    publishes: ['{prefix}/onvif-ej/#']
