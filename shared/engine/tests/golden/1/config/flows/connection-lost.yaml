# A fire alarm panel has no connection: it could report no fire. A guard gets a work item, which is withdrawn when the panel is back.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: connection-lost
  version: '1.0.0'
  title: A fire alarm panel has no connection
  metadata:
    spalla/business-key: ${ .[0].data.device }
    spalla/singleton: ${ .[0].data.device }
schedule:
  on:
    one:
      with:
        type: spalla.connection.lost
        # Adapt this to the names of your devices.
        source: '${ test("/devices/fire-panel(-[0-9]+)?$") }'
do:
  - remember:
      set: '${ { source: $workflow.input[0].source, device: $workflow.input[0].data.device } }'
      export: { as: . }
  - untilRestored:
      fork:
        compete: true
        branches:
          - restored:
              listen: { to: { one: { with: { type: spalla.connection.restored, source: '${ $context.source }' } } } }
              output: { as: '"restored"' }
          - askGuard:
              call: human.task:1.0.0@default
              with:
                to: 'role:guard'
                title: ${ "No connection to " + $context.device + ". Patrol the building and check the panel." }
              output: { as: .by }
output:
  as: '{ device: $context.device, endedBy: . }'
