source: >-
  uhppoted/uhppoted-mqtt b79efac (mqtt/mqtt.go, documentation/commands), its table of event types and reasons
bridge: uhppoted-gateway
parameters: { controller: '1', card: '10058400' }
subscribes: ['uhppoted/gateway/requests/#']
needs_clock: The controller stores its events, and only the time shows that one is old.
messages:
  - topic: 'uhppoted/gateway/events/live'
    payload: '{"message":{"event":{"device-id":1,"event-id":24,"door-id":1,"event-type":1,"event-reason":1,"access-granted":true,"card-number":8165533,"direction-text":"in","timestamp":"2026-12-17 18:04:41 CET"}}}'
    means: ['admitted {"card":"8165533","direction":"in","reason":null} @1797530681000']
  - topic: 'uhppoted/gateway/events/live'
    payload: '{"message":{"event":{"device-id":1,"event-id":24,"door-id":1,"event-type":1,"event-reason":6,"access-granted":false,"card-number":8165533,"direction-text":"in","timestamp":"2026-12-17 18:04:41 CET"}}}'
    means: ['refused {"card":"8165533","direction":"in","reason":null} @1797530681000']
  - topic: 'uhppoted/gateway/events/live'
    payload: '{"message":{"event":{"device-id":1,"event-id":24,"door-id":1,"event-type":2,"event-reason":23,"access-granted":true,"card-number":8165533,"direction-text":"in","timestamp":"2026-12-17 18:04:41 CET"}}}'
    means: ['opened {"reason":null} @1797530681000']
  - topic: 'uhppoted/gateway/events/live'
    payload: '{"message":{"event":{"device-id":1,"event-id":24,"door-id":1,"event-type":2,"event-reason":24,"access-granted":true,"card-number":8165533,"direction-text":"in","timestamp":"2026-12-17 18:04:41 CET"}}}'
    means: []
  - topic: 'uhppoted/gateway/events/live'
    payload: '{"message":{"event":{"device-id":1,"event-id":24,"door-id":1,"event-type":2,"event-reason":20,"access-granted":true,"card-number":8165533,"direction-text":"in","timestamp":"2026-12-17 18:04:41 CET"}}}'
    means: ['exit-requested {"opened":true} @1797530681000', 'opened {"reason":null} @1797530681000']
  - topic: 'uhppoted/gateway/events/live'
    payload: '{"message":{"event":{"device-id":1,"event-id":24,"door-id":1,"event-type":2,"event-reason":31,"access-granted":false,"card-number":8165533,"direction-text":"in","timestamp":"2026-12-17 18:04:41 CET"}}}'
    means: []
  - topic: 'uhppoted/gateway/events/live'
    payload: '{"message":{"event":{"device-id":1,"event-id":24,"door-id":1,"event-type":3,"event-reason":37,"access-granted":true,"card-number":8165533,"direction-text":"in","timestamp":"2026-12-17 18:04:41 CET"}}}'
    means: ['held {} @1797530681000']
  - topic: 'uhppoted/gateway/events/live'
    payload: '{"message":{"event":{"device-id":1,"event-id":24,"door-id":1,"event-type":3,"event-reason":38,"access-granted":true,"card-number":8165533,"direction-text":"in","timestamp":"2026-12-17 18:04:41 CET"}}}'
    means: ['forced {} @1797530681000']
  - topic: 'uhppoted/gateway/events/live'
    payload: '{"message":{"event":{"device-id":1,"event-id":24,"door-id":1,"event-type":3,"event-reason":28,"access-granted":true,"card-number":8165533,"direction-text":"in","timestamp":"2026-12-17 18:04:41 CET"}}}'
    means: []
  - topic: 'uhppoted/reply/hq/door'
    payload: '{"message":{"reply":{"request-id":"k1","response":{"opened":true}}}}'
    means: ['unlock Done']
  - topic: 'uhppoted/reply/hq/door'
    payload: '{"message":{"reply":{"request-id":"k1","response":{"control":"normally open"}}}}'
    means: ['release Done', 'unlock Failed']
  - topic: 'uhppoted/reply/hq/door'
    payload: '{"message":{"reply":{"request-id":"k1","response":{"control":"controlled"}}}}'
    means: ['resume Done', 'unlock Failed']
  - topic: 'uhppoted/reply/hq/door'
    payload: '{"message":{"reply":{"request-id":"k1","response":{"control":"normally closed"}}}}'
    means: ['keep-closed Done', 'unlock Failed']
commands:
  keep-closed: 'uhppoted/gateway/requests/device/door/control:set {"message":{"request":{"client-id":"spalla","control":"normally closed","device-id":1,"door":1,"reply-to":"uhppoted/reply/hq/door","request-id":"k1"}}}'
  release: 'uhppoted/gateway/requests/device/door/control:set {"message":{"request":{"client-id":"spalla","control":"normally open","device-id":1,"door":1,"reply-to":"uhppoted/reply/hq/door","request-id":"k1"}}}'
  resume: 'uhppoted/gateway/requests/device/door/control:set {"message":{"request":{"client-id":"spalla","control":"controlled","device-id":1,"door":1,"reply-to":"uhppoted/reply/hq/door","request-id":"k1"}}}'
  unlock: 'uhppoted/gateway/requests/device/door/lock:open {"message":{"request":{"card-number":10058400,"client-id":"spalla","device-id":1,"door":1,"reply-to":"uhppoted/reply/hq/door","request-id":"k1"}}}'
