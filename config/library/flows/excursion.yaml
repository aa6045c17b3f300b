# A monitor has raised an excursion: its condition has lasted, or a sensor is silent. Somebody is sent to look. If the monitor names a role for
# the review, there are goods at stake: they are moved unless the cause is removed within 45 minutes, and are then released or rejected.
# Each excursion has an instance of its own, and the monitor raises it again if it goes on after `respond`.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: excursion
  version: '1.0.0'
  title: Excursion of a monitor
  summary: Somebody is sent when a monitor finds a reading out of its limits or a sensor silent. Goods are moved, and then released or rejected.
  tags: { replaces: spalla/cold-chain spalla/sensor-limit }
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .[0].data.monitor }
    spalla/settings:
      required: [ facility_staff, managers, stores_staff ]
      properties:
        facility_staff:
          { order: 1, format: role, default: engineer, title: Role of the facility staff,
            description: They are sent unless the monitor names a team. }
        managers: { order: 2, format: role, default: operator, title: Role of the managers }
        stores_staff: { order: 3, format: role, default: reception, title: Role of the staff of the stores }
        spare_rooms:
          { order: 4, format: pool, title: Pool of the spare cold rooms,
            description: 'Without a free one, the goods go to a refrigerated lorry.' }
schedule:
  on:
    one:
      with: { type: spalla.monitor.raised }
do:
  - remember:
      set: ${ $workflow.input[0].data }
      export: { as: . }
  - respond:
      fork:
        compete: true
        branches:
          - cleared:
              listen:
                to:
                  one:
                    with: { type: spalla.monitor.cleared }
                    correlate: { excursion: { from: .data.excursion, expect: $context.excursion } }
              output: { as: '{ outcome: (if .[0].ending == "normal" then "back to normal" else "no longer monitored" end) }' }
          - people:
              do:
                - look:
                    fork:
                      compete: true
                      branches:
                        - askTeam:
                            metadata: { spalla/milestone: Check on site }
                            call: human.task
                            with:
                              to: ${ "duty:" + ($context.team // $settings.facility_staff) }
                              callAfter: PT3M
                              due: PT10M
                              escalate: [ '${ "role:" + $settings.managers }' ]
                              title: '${ "Check " + $context.title + (if $context.cause == "silence" then " by hand. No reading from: " else ": " end) + $context.text }'
                              form: { type: object, required: [ fine ], properties: { fine: { type: boolean, title: It is within its limits and stays so } } }
                            output: { as: '{ outcome: (if .answers.fine then "checked by hand" else "not repaired" end) }' }
                        - tooLate:
                            wait: ${ if $context.review then "PT45M" else "P7D" end }
                            output: { as: '{ outcome: "not repaired" }' }
                - goodsAtStake:
                    switch:
                      - atStake: { when: '.outcome == "not repaired" and $context.review != null', then: findRoom }
                      - safe: { then: exit }
                - findRoom:
                    try:
                      - allocate:
                          call: resource.allocate
                          # A pool that all buildings share does not answer while this one is cut off.
                          timeout: { after: { seconds: 10 } }
                          with: { pool: '${ $settings.spare_rooms }', queue: none }
                    catch:
                      do:
                        - noRoom:
                            set: { unit: 'the refrigerated lorry, and order dry ice' }
                - move:
                    metadata: { spalla/milestone: { title: Moving the goods, optional: true } }
                    call: human.task
                    with:
                      to: ${ "duty:" + $settings.stores_staff }
                      due: PT30M
                      escalate: [ '${ "role:" + $settings.managers }' ]
                      title: ${ "Move the goods from " + $context.title + " to " + .unit }
                      checklist: [ everything moved, temperature of the goods measured ]
                    output: { as: '{ outcome: "moved" }' }
      export: { as: '$context + { outcome: .outcome }' }
  # The first instance of an excursion asks about its goods. A later one asks only about goods that it has had moved.
  - needsReview:
      switch:
        - goods: { when: '$context.review != null and ($context.repeats == 0 or $context.outcome == "moved")', then: judge }
        - none: { then: record }
  - judge:
      metadata: { spalla/milestone: Release of the goods }
      call: human.approval
      with:
        to: ${ "role:" + $context.review }
        question: '${ "Release the goods of " + $context.title + " after its excursion? Outcome: " + $context.outcome }'
        show:
          - { name: since, type: time, title: Start of the excursion, value: '${ $context.since }' }
          - { name: readings, title: 'Readings, or silent sensors', value: '${ $context.text }' }
        choices: [ release, reject ]
        data: '${ $context | { monitor, since, readings: .text } }'
      export: { as: '$context + { goods: .choice }' }
  - quarantine:
      if: ${ $context.goods == "reject" }
      metadata: { spalla/milestone: { title: Quarantine, optional: true, expect: { choice: reject } } }
      call: human.task
      with:
        to: ${ "role:" + $settings.stores_staff }
        title: ${ "Put the goods from " + $context.title + " into quarantine." }
  - record:
      call: audit.note
      with:
        subject: ${ $context.monitor }
        text: excursion handled
        data: '${ $context | { excursion, outcome, goods } }'
output:
  as: '$context | { monitor, outcome, goods }'
