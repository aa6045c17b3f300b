# A door has been open for ten minutes: a guard gets a work item, which is withdrawn when the door is closed. To watch only some doors, add
# `source: /sites/SITE/devices/NAME` to the filter.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: door-open
  version: '1.0.0'
  title: A door has been open for too long
  metadata:
    spalla/business-key: ${ .[0].source }
schedule:
  on:
    one:
      with:
        type: spalla.changed.open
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
              listen:
                to:
                  one:
                    with:
                      type: spalla.changed.open
                      source: ${ $context.source }
                      data: '${ .value == false }'
              output: { as: '"closed"' }
          - askGuard:
              call: human.task:1.0.0@default
              with:
                to: 'role:guard'
                title: ${ "Open since " + $context.since + ". Close the door at " + $context.source }
              output: { as: .by }
output:
  as: '{ source: $context.source, endedBy: . }'
