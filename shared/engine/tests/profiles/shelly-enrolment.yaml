source: >-
  shelly-api-docs.shelly.cloud/gen2 (RPCChannels, Notifications, MQTTSetup)
subscribes: ['shellies/door-9/rpc']
messages:
  - topic: 'shellies/door-9/events/rpc'
    payload: '{"src":"shellyplus1-a8","method":"NotifyStatus","params":{"ts":12.5}}'
    means: ['door-9 is shelly-strike: shellyplus1-a8']
