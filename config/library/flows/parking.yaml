# A car at the entrance of the car park: the camera reads its number plate, and the barrier opens if there is a permit and a free spot. The
# workbook `parking-permits` has the columns plate and holder. The flow `vehicle-exit` lets every car out.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: parking
  version: '2.1.0'
  title: Car at the entrance of the car park
  summary: The barrier of the car park opens for cars with a permit while there is a free spot.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .[0].data.plate }
    spalla/singleton: ${ .[0].data.plate }
    # Cameras report the same car several times.
    spalla/event-ttl: PT0S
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
do:
  - remember:
      set: '${ { plate: $workflow.input[0].data.plate } }'
      export: { as: . }
  - findPermit:
      metadata: { spalla/milestone: { title: Permit, expect: { choice: let in } } }
      try:
        - inWorkbook:
            call: sheet.findRow
            with: { workbook: parking-permits, where: '${ { plate: $context.plate } }', columns: [ holder ] }
            output: { as: '{ choice: (if . == null then "unknown" else "let in" end) }' }
      catch:
        do:
          - noWorkbook:
              set: { choice: unknown }
  - hasPermit:
      switch:
        - permit: { when: .choice == "let in", then: findSpot }
        - unknown: { then: askReception }
  # A visitor, a new car, or a plate that the camera has misread.
  - askReception:
      try:
        - ask:
            metadata: { spalla/milestone: { title: Permit, expect: { choice: let in } } }
            call: human.approval
            timeout: { after: { minutes: 3 } }
            with:
              to: ${ "role:" + $settings.reception }
              question: ${ "There is no permit for " + $context.plate + ", which waits at the car park. Ask the driver." }
              choices: [ let in, refuse ]
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noAnswer:
              set: { choice: no answer }
  - decide:
      switch:
        - admitted: { when: .choice == "let in", then: findSpot }
        - refused: { then: refused }
  - refused:
      set: { outcome: refused }
      then: end
  - findSpot:
      try:
        - allocate:
            metadata: { spalla/milestone: Parking space }
            call: resource.allocate
            # A pool that all buildings share does not answer while this one is cut off.
            timeout: { after: { seconds: 10 } }
            with: { pool: '${ $settings.spots }', queue: none }
            output: { as: '{ spot: .unit }' }
      catch:
        do:
          - full:
              set: { spot: null }
      export: { as: '$context + .' }
  - isFree:
      switch:
        - free: { when: .spot != null, then: openBarrier }
        - full: { then: carParkFull }
  - carParkFull:
      try:
        - tellReception:
            call: notify.send
            with:
              to: ${ "role:" + $settings.reception }
              template: car-park-full
              data: '${ { plate: $context.plate, text: ("The car park is full. " + $context.plate + " waits at the barrier.") } }'
      catch:
        do:
          - noteNotSent:
              call: audit.note
              with: { subject: '${ $context.plate }', text: 'the car park is full, and reception could not be notified' }
      output: { as: '{ outcome: "full" }' }
      then: end

  # An opening is never repeated: after a failure, a guard looks and opens by hand.
  - openBarrier:
      try:
        - open:
            metadata: { spalla/milestone: Barrier }
            call: device.command
            with: { target: '${ $settings.entry_barrier }', command: open, ack: { within: PT5S } }
      catch:
        do:
          - openByHand:
              try:
                - askGuard:
                    call: human.task
                    timeout: { after: { minutes: 15 } }
                    with:
                      to: ${ "role:" + $settings.guards }
                      title: ${ "The barrier of the car park does not open for " + $context.plate + ". Open it by hand." }
              catch:
                do:
                  - noGuard:
                      call: audit.note
                      with: { subject: '${ $context.plate }', text: no guard confirmed that the barrier was opened by hand }
  - parked:
      metadata: { spalla/milestone: { title: Exit, next: The car is parked. } }
      fork:
        compete: true
        branches:
          - leaves:
              listen:
                to:
                  one:
                    with: { type: spalla.device.plate-seen, subject: '${ $settings.exit_camera }' }
                    correlate: { plate: { from: .data.plate, expect: $context.plate } }
              output: { as: '{ next: "left" }' }
          # The camera at the exit has missed the car, and now it comes again.
          - comesAgain:
              do:
                - notTheSameArrival:
                    wait: { minutes: 10 }
                - atEntrance:
                    listen:
                      to:
                        one:
                          with: { type: spalla.device.plate-seen, subject: '${ $settings.entry_camera }' }
                          correlate: { plate: { from: .data.plate, expect: $context.plate } }
                    output: { as: '{ next: "open" }' }
          - longStay:
              do:
                - threeDays:
                    wait: { days: 3 }
                - look:
                    call: human.approval
                    with:
                      to: ${ "role:" + $settings.guards }
                      question: ${ $context.plate + " has been on spot " + $context.spot + " for three days. Is it still there?" }
                      choices: [ it has left, it may stay ]
                    output: { as: '{ next: (if .choice == "it may stay" then "stay" else "left" end) }' }
  - next:
      switch:
        - again: { when: .next == "open", then: openBarrier }
        - stays: { when: .next == "stay", then: parked }
        - left: { then: left }
  - left:
      set: { outcome: left }
output:
  as: '{ plate: $context.plate, outcome: .outcome }'
