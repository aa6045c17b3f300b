source: >-
  shelly-api-docs.shelly.cloud/gen2 (RPCChannels, Notifications, MQTTSetup)
parameters: { exit_input: '1' }
subscribes: ['shelly-door/rpc', 'shelly-door/command/switch:0']
messages:
  - topic: 'shelly-door/online'
    payload: 'false'
    retained: true
    means: ['offline']
  - topic: 'shelly-door/status/switch:0'
    payload: '{"id":0,"output":true}'
    means: ['lock=unlocked']
  - topic: 'shelly-door/status/input:0'
    payload: '{"id":0,"state":true}'
    means: ['open=true']
  - topic: 'shelly-door/status/input:0'
    payload: '{"id":0,"state":null}'
    means: ['open=unknown']
  - topic: 'shelly-door/events/rpc'
    payload: '{"src":"shellyplus1-a8","method":"NotifyStatus","params":{"ts":1797526000.5,"input:0":{"id":0,"state":false}}}'
    means: ['open=false @1797526000500']
  - topic: 'shelly-door/events/rpc'
    payload: '{"src":"shellyplus1-a8","method":"NotifyStatus","params":{"ts":12.5,"switch:0":{"id":0,"output":false}}}'
    no_clock: true
    means: ['lock=locked @12500']
  - topic: 'shelly-door/events/rpc'
    payload: '{"method":"NotifyEvent","params":{"ts":13.5,"events":[{"component":"input:1","id":1,"event":"btn_down","ts":13.5}]}}'
    no_clock: true
    means: ['exit-requested {} @13500']
  - topic: 'shelly-door/spalla/rpc'
    payload: '{"id":"k1","result":{"was_on":false}}'
    means: ['lock Done', 'release Done', 'resume Done', 'unlock Accepted', 'unlock-long Accepted']
commands:
  lock: 'shelly-door/rpc {"id":"k1","method":"Switch.Set","params":{"id":0,"on":false},"src":"shelly-door/spalla"}'
  release: 'shelly-door/rpc {"id":"k1","method":"Switch.Set","params":{"id":0,"on":true},"src":"shelly-door/spalla"}'
  resume: 'shelly-door/rpc {"id":"k1","method":"Switch.Set","params":{"id":0,"on":false},"src":"shelly-door/spalla"}'
  unlock: 'shelly-door/rpc {"id":"k1","method":"Switch.Set","params":{"id":0,"on":true,"toggle_after":3},"src":"shelly-door/spalla"}'
  unlock-long: 'shelly-door/rpc {"id":"k1","method":"Switch.Set","params":{"id":0,"on":true,"toggle_after":10},"src":"shelly-door/spalla"}'
