source: >-
  A public simulator of Bosch cameras; no capture of a real camera
needs_clock: A camera can send stored events, and only the time shows that.
messages:
  - topic: 'door/onvif-ej/RuleEngine/LineDetector/Crossed/&1/Line1'
    payload: '{"UtcTime":"2026-01-01T00:00:00.000Z","Source":{"Rule":"Line1"},"Data":{"Object":{"Object":{"@ObjectId":7,"Appearance":{"Class":{"Type":{"#text":"Person"}}}}}}}'
    means: ['line-crossed {"class":"Person","object":7,"rule":"Line1"} @1767225600000']
