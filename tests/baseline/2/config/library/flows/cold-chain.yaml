# A cold room is too warm for ten minutes, or its sensor has no connection: unknown is not cold. If it is not cold again within 45 minutes, the
# goods are moved. Then the quality department releases or rejects them. To use another limit, change `8` (degrees Celsius) at both places.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: cold-chain
  version: '1.0.0'
  title: Cold room too warm
  metadata:
    spalla/business-key: ${ .[0].data.device }
    spalla/singleton: ${ .[0].data.device }
schedule:
  on:
    any:
      - with: { type: spalla.changed.temperature, source: '${ test("/devices/cold-room-[0-9]+$") }', data: '${ .value > 8 }', lasted: PT10M }
      - with: { type: spalla.connection.lost, source: '${ test("/devices/cold-room-[0-9]+$") }' }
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
                    listen: { to: { one: { with: { type: spalla.connection.restored, source: '${ $context.source }' } } } }
                - cold:
                    listen:
                      to:
                        one:
                          with: { type: spalla.changed.temperature, source: '${ $context.source }', data: '${ .value <= 8 }', lasted: PT5M }
              output: { as: '{ outcome: "cold again" }' }
          - people:
              do:
                - look:
                    fork:
                      compete: true
                      branches:
                        - askFacility:
                            call: human.task
                            with:
                              to: 'role:facility'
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
                          with: { pool: spare-cold-rooms, queue: none }
                    catch:
                      do:
                        - noRoom:
                            set: { unit: 'the refrigerated lorry, and order dry ice' }
                - move:
                    call: human.task
                    with:
                      to: 'role:stores'
                      title: ${ "Move the goods from " + $context.room + " to " + .unit }
                      checklist: [ everything moved, temperature of the goods measured ]
                    output: { as: '{ outcome: "moved" }' }
      export: { as: '$context + { outcome: .outcome }' }
  - judge:
      call: human.approval
      with:
        to: 'role:quality'
        question: '${ "The cold chain of " + $context.room + " was interrupted: " + $context.outcome + ". Release the goods?" }'
        choices: [ release, reject ]
  - decide:
      switch:
        - released: { when: .choice == "release", then: record }
        - rejected: { then: quarantine }
  - quarantine:
      call: human.task
      with:
        to: 'role:stores'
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
