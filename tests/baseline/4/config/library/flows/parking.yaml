# A car at the entrance of the car park: the camera reads its number plate, and the barrier opens if the register `parking-permit` has it and a
# spot is free. No step before the opening may wait long or stop, because the barrier would then open later, for another car.
# The flow `vehicle-exit` lets every car out.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: parking
  version: '3.0.0'
  title: Car at the entrance of the car park
  summary: The barrier of the car park opens for cars with a permit while there is a free spot.
  metadata:
    spalla/scope: site
    spalla/register: parking
    # Cameras report the same car several times, and in several spellings.
    spalla/singleton: ${ .plate | ascii_upcase | gsub("[ -]"; "") }
    spalla/settings:
      required: [ entry_camera, exit_camera, entry_barrier, spots, reception, guards ]
      properties:
        entry_camera: { order: 1, format: device, title: Camera at the entrance }
        exit_camera: { order: 2, format: device, title: Camera at the exit }
        entry_barrier: { order: 3, format: door, title: Barrier at the entrance }
        spots: { order: 4, format: pool, title: Pool of the parking spots }
        reception: { order: 5, format: role, default: reception, title: Role of the reception }
        guards: { order: 6, format: role, default: guard, title: Role of the guards }
schedule:
  on:
    one:
      with: { type: spalla.device.plate-seen, subject: '${ $settings.entry_camera }' }
input:
  from: '{ plate: .[0].data.plate }'
do:
  - findPermit:
      metadata: { spalla/milestone: At the barrier }
      try:
        - find: { call: entry.find-one, with: { register: parking-permit, where: { plate: '${ $entry.plate }' } } }
        - keepHolder: { call: entry.save-values, with: { values: { holder: '${ .values.holder }' } }, output: { as: $input } }
      catch:
        do:
          - notFound: { call: audit.note, with: { subject: '${ $workflow.id }', text: '${ "no permit could be looked up: " + $error.title }' } }
  - hasPermit:
      switch:
        - permit: { when: .found == true, then: findSpot }
  - askReception:
      try:
        - ask:
            call: human.approval
            timeout: { after: PT3M }
            with:
              to: ${ "duty:" + $settings.reception }
              question: ${ "There is no permit for \($entry.plate), which waits at the car park. Ask the driver." }
              choices: [ let in, refuse ]
      catch:
        do:
          - noAnswer: { call: audit.note, with: { subject: '${ $workflow.id }', text: '${ "reception has not decided: " + $error.title }' } }
  - refused: { if: .choice != "let in", call: entry.save-values, with: { values: { outcome: refused } }, then: end }
  - findSpot:
      if: $entry.spot == null
      try:
        # A pool that all buildings share does not answer while this one is cut off.
        - allocate: { call: resource.allocate, timeout: { after: PT10S }, with: { pool: '${ $settings.spots }', queue: none } }
        - keepSpot: { call: entry.save-values, with: { values: { spot: '${ .unit }' } }, output: { as: $input } }
      catch:
        do:
          - full: { call: entry.save-values, with: { values: { outcome: full } } }
          - tellReception:
              try:
                - send:
                    call: notify.send
                    with:
                      to: ${ "duty:" + $settings.reception }
                      template: car-park-full
                      data: { text: '${ "\($entry.plate) waits at the barrier, and gets no spot: \($error.detail // "")" }' }
              catch:
                do:
                  - notSent: { call: audit.note, with: { subject: '${ $workflow.id }', text: reception does not know that a car gets no spot } }
              then: end
  - parked:
      metadata: { spalla/milestone: { title: Parked, target: P3D, next: The car is parked. } }
      fork:
        compete: true
        branches:
          - leaves:
              listen:
                to:
                  one:
                    with: { type: spalla.device.plate-seen, subject: '${ $settings.exit_camera }' }
                    correlate: &same { plate: { from: '.data.plate | ascii_upcase | gsub("[ -]"; "")', expect: '$entry.plate | ascii_upcase | gsub("[ -]"; "")' } }
              output: { as: '{ choice: "it has left" }' }
          # The camera at the exit has missed the car, and now it comes again.
          - comesAgain:
              do:
                - notTheSameArrival: { wait: PT10M }
                - atEntrance:
                    listen: { to: { one: { with: { type: spalla.device.plate-seen, subject: '${ $settings.entry_camera }' }, correlate: *same } } }
                    output: { as: '{ choice: "it comes again" }' }
          - stays:
              do:
                - openBarrier:
                    try:
                      - open: { call: device.command, with: { target: '${ $settings.entry_barrier }', command: open, ack: { within: PT5S } } }
                    catch:
                      do:
                        - openByHand:
                            call: human.task
                            with:
                              to: ${ "duty:" + $settings.guards }
                              title: ${ "The barrier of the car park does not open for \($entry.plate). Open it by hand." }
                              due: PT5M
                              escalate: [ '${ "duty:" + $settings.reception }' ]
                - threeDays: { wait: P3D }
                - look:
                    call: human.approval
                    with:
                      to: ${ "duty:" + $settings.guards }
                      question: ${ "\($entry.plate) has been on spot \($entry.spot) for three days. Is it still there?" }
                      choices: [ it has left, it may stay ]
                - mayStay:
                    switch:
                      - longer: { when: .choice == "it may stay", then: threeDays }
  - decide:
      switch:
        - again: { when: .choice == "it comes again", then: findPermit }
  - left: { call: entry.save-values, with: { values: { outcome: left } } }
output:
  as: '$entry | { plate, outcome }'
