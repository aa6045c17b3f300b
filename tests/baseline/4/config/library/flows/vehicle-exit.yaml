# Lets every vehicle out, whoever it is: when one stands at an exit barrier, the barrier opens. If it does not, a guard comes. The barrier must
# report `occupied`, and it must also open by hand, because software is never the only way out. The flow has no register, so that no limit of
# one can keep a vehicle in.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: vehicle-exit
  version: '3.0.0'
  title: Vehicle at an exit
  summary: The barrier at an exit opens for every vehicle that stands at it.
  metadata:
    spalla/scope: site
    # No policy and no lockdown keeps people in.
    spalla/priority: life-safety
    spalla/business-key: ${ .barrier }
    spalla/singleton: ${ .source }
    # A vehicle that has left must not open the barrier again.
    spalla/event-ttl: PT0S
    spalla/settings:
      required: [ barriers, guards ]
      properties:
        barriers: { order: 1, type: array, uniqueItems: true, items: { format: door }, title: Barriers at the exits }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
schedule:
  on:
    one:
      with: { type: spalla.changed.occupied, subject: '${ IN($settings.barriers[]?) }', data: '${ .value == true }' }
input:
  from: '.[0].source | { source: ., barrier: (split("/") | .[2] + "/" + .[4]) }'
do:
  - remember: { set: '${ . + { times: 0 } }', export: { as: . } }
  # It ends when the vehicle has left, so the next one never waits for the answer of a guard.
  - letOut:
      metadata: { spalla/milestone: At the barrier }
      fork:
        compete: true
        branches:
          - gone:
              listen:
                to:
                  one:
                    with: { type: spalla.changed.occupied, data: '${ .value == false }' }
                    correlate: { device: { from: .source, expect: $context.source } }
          - stillThere:
              do:
                - openBarrier:
                    try:
                      - open: { call: device.command, with: { target: '${ $context.barrier }', command: open, ack: { within: PT5S } } }
                    catch:
                      do:
                        - notOpened: { call: audit.note, with: { subject: '${ $context.barrier }', text: '${ "it did not open: " + $error.title }' } }
                    export: { as: '$context + { times: ($context.times + 1) }' }
                - isOpen:
                    switch:
                      - closed: { when: .status == null, then: openByHand }
                - minute: { wait: PT1M }
                - slow:
                    switch:
                      - again: { when: $context.times != 3, then: openBarrier }
                - openByHand:
                    call: human.task
                    with:
                      to: ${ "duty:" + $settings.guards }
                      title: ${ "A vehicle cannot leave at \($context.barrier). Go there now, and open the barrier by hand." }
                      callAfter: PT1M
                      due: PT5M
                      escalate: [ 'role:operator' ]
output:
  as: '$context | { barrier, times }'
