# A fire alarm panel has no connection: it could report no fire. A guard gets a work item, which is withdrawn when the panel is back.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: connection-lost
  version: '2.1.0'
  title: A fire alarm panel has no connection
  summary: A guard patrols the building while an alarm panel has no connection.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .[0].data.device }
    spalla/singleton: ${ .[0].data.device }
    spalla/settings:
      required: [ guards ]
      properties:
        devices:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Devices to watch,
            description: 'Without a choice, all alarm panels are watched.' }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
schedule:
  on:
    one:
      with:
        type: spalla.connection.lost
        data: '${ if ($settings.devices // []) == [] then any(.kinds[]?; . == "alarm") else .device | IN($settings.devices[]) end }'
do:
  - remember:
      set: '${ { source: $workflow.input[0].source, device: $workflow.input[0].data.device } }'
      export: { as: . }
  - untilRestored:
      fork:
        compete: true
        branches:
          - restored:
              metadata: { spalla/milestone: Connection }
              listen:
                to:
                  one:
                    with: { type: spalla.connection.restored }
                    correlate: { device: { from: .source, expect: $context.source } }
              output: { as: '"restored"' }
          - askGuard:
              metadata: { spalla/milestone: Patrol }
              call: human.task:1.0.0@default
              with:
                to: ${ "role:" + $settings.guards }
                title: ${ "No connection to " + $context.device + ". Patrol the building and check the panel." }
              output: { as: .by }
output:
  as: '{ device: $context.device, endedBy: . }'
