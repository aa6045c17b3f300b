source: >-
  uhppoted/uhppoted-mqtt b79efac (mqtt/mqtt.go, documentation/commands)
subscribes: ['uhppoted/gateway/requests/#']
messages:
  - topic: 'uhppoted/reply/hq/door'
    payload: '{"message":{"reply":{"method":"get-devices","response":{"devices":{"1":{}}}}}}'
    means: ['controller-1-door-1 is uhppoted-door: ', 'controller-1-door-2 is uhppoted-door: ', 'controller-1-door-3 is uhppoted-door: ', 'controller-1-door-4 is uhppoted-door: ']
