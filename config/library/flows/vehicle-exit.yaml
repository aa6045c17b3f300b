# Lets every vehicle out, whoever it is: when one stands at an exit barrier, the barrier opens. If it does not, a guard comes. The barrier must
# report `occupied`, and it must also open by hand, because software is never the only way out.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: vehicle-exit
  version: '2.1.0'
  title: Vehicle at an exit
  summary: The barrier at an exit opens for every vehicle that stands at it.
  metadata:
    spalla/scope: site
    # No policy and no lockdown keeps people in.
    spalla/priority: life-safety
    spalla/business-key: ${ .[0].source }
    spalla/singleton: ${ .[0].source }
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
      with:
        type: spalla.changed.occupied
        subject: '${ IN($settings.barriers[]?) }'
        data: '${ .value == true }'
do:
  - remember:
      set: '${ $workflow.input[0].source | { source: ., barrier: (split("/") | .[2] + "/" + .[4]), times: 0 } }'
      export: { as: . }
  - openBarrier:
      try:
        - open:
            metadata: { spalla/milestone: Barrier }
            call: device.command
            with: { target: '${ $context.barrier }', command: open, ack: { within: PT5S } }
            output: { as: '{ opened: true }' }
      catch:
        do:
          - notOpened:
              set: { opened: false }
      export: { as: '$context + { times: ($context.times + 1) }' }
  - isOpen:
      switch:
        - open: { when: .opened, then: drivesOut }
        - closed: { then: openByHand }
  - drivesOut:
      try:
        - gone:
            metadata: { spalla/milestone: Exit }
            listen:
              to:
                one:
                  with: { type: spalla.changed.occupied, data: '${ .value == false }' }
                  correlate: { device: { from: .source, expect: $context.source } }
            timeout: { after: { minutes: 1 } }
            output: { as: '{ gone: true }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - stillThere:
              set: { gone: false }
  - next:
      switch:
        - gone: { when: .gone, then: end }
        - slow: { when: $context.times < 3, then: openBarrier }
        - stuck: { then: openByHand }
  - openByHand:
      metadata: { spalla/milestone: { title: Opening by hand, optional: true } }
      call: human.task
      with:
        to: ${ "role:" + $settings.guards }
        title: ${ "A vehicle cannot leave at " + $context.barrier + ". Go there now, and open the barrier by hand." }
output:
  as: '{ barrier: $context.barrier, times: $context.times }'
