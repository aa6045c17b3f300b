# A cold room is too warm for ten minutes, or its sensor has no connection: unknown is not cold. If it is not cold again within 45 minutes, the
# goods are moved. Then the quality department releases or rejects them.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: cold-chain
  version: '2.2.0'
  title: Cold room too warm
  summary: The goods of a cold room that is too warm are moved, and then released or rejected.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .[0].data.device }
    spalla/singleton: ${ .[0].data.device }
    spalla/settings:
      required: [ sensors, limit, facility_staff, stores_staff, quality_staff ]
      properties:
        sensors: { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Sensors }
        limit: { order: 2, type: number, default: 8, title: Highest temperature in °C }
        spare_rooms:
          { order: 3, format: pool, title: Pool of the spare cold rooms,
            description: 'Without a free one, the goods go to a refrigerated lorry.' }
        facility_staff: { order: 4, format: role, default: engineer, title: Role of the facility staff }
        stores_staff: { order: 5, format: role, default: reception, title: Role of the staff of the stores }
        quality_staff: { order: 6, format: role, default: operator, title: Role of the quality department }
schedule:
  on:
    any:
      - with: { type: spalla.changed.temperature, subject: '${ IN($settings.sensors[]?) }', data: '${ .value > $settings.limit }', lasted: PT10M }
      - with: { type: spalla.connection.lost, subject: '${ IN($settings.sensors[]?) }' }
do:
  - remember:
      set: '${ $workflow.input[0] | { source: .source, room: .data.device, lost: (.type == "spalla.connection.lost") } }'
      export: { as: . }
  - save:
      fork:
        compete: true
        branches:
          - coldAgain:
              do:
                - sensor:
                    switch:
                      - lost: { when: $context.lost, then: connected }
                      - warm: { then: cold }
                # The last reading before the connection was lost proves nothing.
                - connected:
                    listen:
                      to:
                        one:
                          with: { type: spalla.connection.restored }
                          correlate: { device: { from: .source, expect: $context.source } }
                - cold:
                    listen:
                      to:
                        one:
                          with: { type: spalla.changed.temperature, data: '${ .value <= $settings.limit }', lasted: PT5M }
                          correlate: { device: { from: .source, expect: $context.source } }
              output: { as: '{ outcome: "cold again" }' }
          - people:
              do:
                - look:
                    fork:
                      compete: true
                      branches:
                        - askFacility:
                            metadata: { spalla/milestone: Check on site }
                            call: human.task
                            with:
                              to: ${ "role:" + $settings.facility_staff }
                              title: '${ $context.room + (if $context.lost then " does not report its temperature." else " is too warm." end) + " Measure by hand, close the door, check the cooling." }'
                              form: { type: object, required: [ cold ], properties: { cold: { type: boolean, title: The room is cold and stays cold } } }
                            output: { as: '{ outcome: (if .answers.cold then "checked by hand" else "warm" end) }' }
                        - tooLate:
                            wait: { minutes: 45 }
                            output: { as: '{ outcome: "warm" }' }
                - coldOrNot:
                    switch:
                      - cold: { when: .outcome == "checked by hand", then: exit }
                      - warm: { then: findRoom }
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
                    metadata: { spalla/milestone: Moving the goods }
                    call: human.task
                    with:
                      to: ${ "role:" + $settings.stores_staff }
                      title: ${ "Move the goods from " + $context.room + " to " + .unit }
                      checklist: [ everything moved, temperature of the goods measured ]
                    output: { as: '{ outcome: "moved" }' }
      export: { as: '$context + { outcome: .outcome }' }
  - review:
      fork:
        compete: true
        branches:
          - judge:
              metadata: { spalla/milestone: Release of the goods }
              call: human.approval
              with:
                to: ${ "role:" + $settings.quality_staff }
                question: '${ "The cold chain of " + $context.room + " was interrupted: " + $context.outcome + ". Release the goods?" }'
                choices: [ release, reject ]
          # Only a room that was cold again, and so still has its goods.
          - warmAgain:
              listen:
                to:
                  one:
                    with: { type: spalla.changed.temperature, data: '${ .value > $settings.limit }', lasted: PT10M }
                    correlate: { device: { from: .source, expect: '${ if $context.outcome == "cold again" then $context.source else "" end }' } }
              output: { as: '{ choice: "again" }' }
              export: { as: '$context + { lost: false }' }
  - decide:
      switch:
        - again: { when: .choice == "again", then: save }
        - released: { when: .choice == "release", then: record }
        - rejected: { then: quarantine }
  - quarantine:
      metadata: { spalla/milestone: { title: Quarantine, optional: true, expect: { choice: reject } } }
      call: human.task
      with:
        to: ${ "role:" + $settings.stores_staff }
        title: ${ "Put the goods from " + $context.room + " into quarantine." }
      output: { as: '{ choice: "reject" }' }
  - record:
      call: audit.note
      with:
        subject: ${ $context.room }
        text: cold chain interrupted
        data: '${ { outcome: $context.outcome, goods: .choice } }'
      output: { as: $input }
output:
  as: '{ room: $context.room, outcome: $context.outcome, goods: .choice }'
