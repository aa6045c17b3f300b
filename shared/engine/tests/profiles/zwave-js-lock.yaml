source: >-
  zwave-js/zwave-js-ui db8ea1c5 (api/lib/Gateway.ts, MqttClient.ts, ZwaveClient.ts), zwave-js/zwave-js 984bd1195 (Notifications.ts,
  DoorLockCC.ts)
bridge: zwave-js-ui
parameters: { node: 'nodeID_5' }
subscribes: ['zwave/+/+/+/+/set', 'zwave/+/+/+/+/+/set']
needs_clock: The time is that of the computer that runs the service.
messages:
  - topic: 'zwave/nodeID_5/status'
    payload: '{"time":1797526000000,"value":false,"status":"Dead","nodeId":5}'
    means: ['offline']
  - topic: 'zwave/nodeID_5/98/0/currentMode'
    payload: '{"time":1797526000000,"value":255}'
    means: ['lock=locked @1797526000000']
  - topic: 'zwave/nodeID_5/98/0/currentMode'
    payload: '{"time":1797526000000,"value":0}'
    means: ['lock=unlocked @1797526000000']
  - topic: 'zwave/nodeID_5/98/0/currentMode'
    payload: '{"time":1797526000000,"value":254}'
    means: ['lock=unknown @1797526000000']
  - topic: 'zwave/nodeID_5/98/0/doorStatus'
    payload: '{"time":1797526000000,"value":"open"}'
    means: ['open=true @1797526000000']
  - topic: 'zwave/nodeID_5/98/0/doorStatus'
    payload: '{"time":1797526000000,"value":"closed"}'
    means: ['open=false @1797526000000']
  - topic: 'zwave/nodeID_5/98/0/doorStatus'
    payload: '{"time":1797526000000}'
    means: ['open=unknown @1797526000000']
  - topic: 'zwave/nodeID_5/113/0/Access_Control/Keypad_unlock_operation'
    payload: '{"time":1797526000000,"value":{"userId":4}}'
    means: ['unlocked {"by":"code","user":4} @1797526000000']
  - topic: 'zwave/nodeID_5/113/0/Access_Control/Manual_unlock_operation'
    payload: '{"time":1797526000000}'
    means: ['unlocked {"by":"hand","user":null} @1797526000000']
  - topic: 'zwave/nodeID_5/113/0/Access_Control/RF_unlock_operation'
    payload: '{"time":1797526000000}'
    means: ['unlocked {"by":"radio","user":null} @1797526000000']
  - topic: 'zwave/nodeID_5/113/0/Access_Control/Keypad_lock_operation'
    payload: '{"time":1797526000000,"value":{"userId":4}}'
    means: []
  - topic: 'zwave/nodeID_5/113/0/Access_Control/Lock_state'
    payload: '{"time":1797526000000,"value":11}'
    means: ['lock=jammed @1797526000000', 'jammed {} @1797526000000']
  - topic: 'zwave/nodeID_5/113/0/Access_Control/Lock_state'
    payload: '{"time":1797526000000,"value":0}'
    means: []
commands:
  lock: 'zwave/nodeID_5/98/0/targetMode/set {"value":255}'
  unlock: 'zwave/nodeID_5/98/0/targetMode/set {"value":0}'
