# A monitor has raised an excursion: its condition has lasted, or a sensor is silent. Somebody is sent to look. If the monitor names a role for
# the review, there are goods at stake: they are moved unless the cause is removed within 45 minutes, and are then released or rejected.
# Each excursion is an entry of the register `excursion`, and the monitor raises it again if it goes on after `respond`.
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
    spalla/register: excursion
    spalla/business-key: ${ .monitor }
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
input:
  from: >-
    { title: .[0].data.title, readings: .[0].data.text }
    + (.[0].data | { monitor, excursion, cause, since, repeats, review, team: (.team // $settings.facility_staff) })
do:
  - respond:
      metadata: { spalla/milestone: Check on site }
      fork:
        compete: true
        branches:
          - monitor:
              do:
                - cleared:
                    listen:
                      to:
                        one:
                          with: { type: spalla.monitor.cleared }
                          correlate: { excursion: { from: .data.excursion, expect: $entry.excursion } }
                    output: { as: '.[0]' }
                - normal: { if: .ending == "normal", call: entry.save-values, with: { values: { outcome: back to normal } }, then: exit }
                - paused: { call: entry.save-values, with: { values: { outcome: no longer monitored } } }
          - people:
              do:
                - look:
                    fork:
                      compete: true
                      branches:
                        - askTeam:
                            call: human.task
                            with:
                              to: ${ "duty:" + $entry.team }
                              title: '${ "Check " + $entry.title + (if $entry.cause == "silence" then " by hand. No reading from: " else ": " end) + $entry.readings }'
                              ask: [ fine ]
                              callAfter: PT3M
                              due: PT10M
                              escalate: [ '${ "role:" + $settings.managers }' ]
                        # Only goods cannot wait for the answer.
                        - goodsGetWarm:
                            do:
                              - grace: { wait: PT45M }
                              - withoutGoods: { switch: [ goOnWaiting: { when: $entry.review == null, then: grace } ] }
                - fine: { if: $entry.fine == true, call: entry.save-values, with: { values: { outcome: checked by hand } }, then: exit }
                - noGoods: { if: $entry.review == null, call: entry.save-values, with: { values: { outcome: not repaired } }, then: exit }
                - findRoom:
                    try:
                      # A pool that all buildings share does not answer while this one is cut off.
                      - allocate: { call: resource.allocate, timeout: { after: PT10S }, with: { pool: '${ $settings.spare_rooms }', queue: none } }
                      - keepRoom: { call: entry.save-values, with: { values: { room: '${ .unit }' } }, output: { as: $input } }
                    catch:
                      do:
                        - noRoom: { call: entry.save-values, with: { values: { room: 'the refrigerated lorry, and order dry ice' } } }
                - move:
                    metadata: { spalla/milestone: { title: Moving the goods, optional: true } }
                    call: human.task
                    with:
                      to: ${ "duty:" + $settings.stores_staff }
                      title: ${ "Move the goods from \($entry.title) to \($entry.room)" }
                      checklist: [ everything moved, temperature of the goods measured ]
                      due: PT30M
                      escalate: [ '${ "role:" + $settings.managers }' ]
                - moved: { call: entry.save-values, with: { values: { outcome: moved } } }
  # The first entry of an excursion asks about its goods. A later one asks only about goods that it has had moved.
  - needsReview:
      switch:
        - noGoods: { when: $entry.review == null, then: end }
        - askedBefore: { when: $entry.repeats > 0 and $entry.outcome != "moved", then: end }
  - judge:
      metadata: { spalla/milestone: { title: Release of the goods, target: P1D } }
      call: human.approval
      with:
        to: ${ "role:" + $entry.review }
        question: '${ "Release the goods of \($entry.title) after its excursion? Outcome: \($entry.outcome)" }'
        show: [ since, readings ]
        choices: [ release, reject ]
  - keepDecision: { call: entry.save-values, with: { values: { goods: '${ .choice }' } } }
  - quarantine:
      if: $entry.goods == "reject"
      metadata: { spalla/milestone: { title: Quarantine, target: PT1H, optional: true } }
      call: human.task
      with: { to: '${ "duty:" + $settings.stores_staff }', title: '${ "Put the goods from \($entry.title) into quarantine." }' }
output:
  as: '$entry | { monitor, outcome, goods }'
