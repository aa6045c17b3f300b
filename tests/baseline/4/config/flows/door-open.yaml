# A door has been open for ten minutes: a guard gets a work item, which is withdrawn when the door is closed.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: door-open
  version: '2.1.0'
  title: A door has been open for too long
  summary: A guard closes a door that has been open for ten minutes.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .[0].source }
    spalla/settings:
      required: [ guards ]
      properties:
        contacts:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Door contacts,
            description: 'Without a choice, all doors are watched.' }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
schedule:
  on:
    one:
      with:
        type: spalla.changed.open
        subject: '${ ($settings.contacts // []) as $chosen | $chosen == [] or IN($chosen[]) }'
        data: '${ .value == true }'
        lasted: PT10M
do:
  - remember:
      set: '${ { source: $workflow.input[0].source, since: $workflow.input[0].data.since } }'
      export: { as: . }
  - untilClosed:
      fork:
        compete: true
        branches:
          - closed:
              metadata: { spalla/milestone: Door closed }
              listen:
                to:
                  one:
                    with: { type: spalla.changed.open, data: '${ .value == false }' }
                    correlate: { device: { from: .source, expect: $context.source } }
              output: { as: '"closed"' }
          - askGuard:
              metadata: { spalla/milestone: Guard on site }
              call: human.task:1.0.0@default
              with:
                to: ${ "role:" + $settings.guards }
                title: ${ "Open since " + $context.since + ". Close the door at " + $context.source }
              output: { as: .by }
output:
  as: '{ source: $context.source, endedBy: . }'
