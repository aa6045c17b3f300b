# A visit that somebody has booked in the calendar. The HRMS says whether the host still works here, the service desk prepares the room, the
# visitor is invited by e-mail, and the flow `visitor` takes over until the exit. If the booking is moved, everything starts again with the new
# time; if it is deleted, the visitor is informed. Once the visitor is here, changes in the calendar no longer count.
# The connections are named `calendar`, `hrms` and `tickets`. Without one of the last two, remove the tasks that call it.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: booked-visit
  version: '1.0.0'
  title: Booked visit, from the calendar to the exit
  metadata:
    spalla/scope: mesh
    spalla/business-key: ${ .[0].data.id }
    spalla/singleton: ${ .[0].data.id }
    spalla/event-ttl: PT1H
schedule:
  on:
    one:
      with: { type: visit.changed, source: 'connection:calendar', data: '${ .change == "created" }' }
do:
  # Enter your rooms: the place of a booking is a free text.
  - remember:
      set: ${ $workflow.input[0].data }
      export: { as: '{ booking: ., rooms: [ "orion", "vega", "lyra" ], host: null, ticket: null }' }
  # The first run of the feed also finds old bookings.
  - isOver:
      switch:
        - over: { when: '($context.booking.until | fromdate) < $task.startedAt.epoch.seconds', then: end }
        - ahead: { then: visit }

  - visit:
      fork:
        compete: true
        branches:
          - journey:
              do:
                - checkHost:
                    try:
                      - askHrms:
                          call: hrms.findPerson
                          timeout: { after: { minutes: 1 } }
                          with: { id: '${ $context.booking.host }' }
                          output: { as: '{ active }' }
                    catch:
                      do:
                        # Without the HRMS, the visit does not stop: the host is asked on arrival anyway.
                        - noAnswer:
                            set: { active: true }
                    export: { as: '($context.booking.place // "" | ascii_downcase) as $place | $context + { host: (if .active then $context.booking.host else null end), room: ([ $context.rooms[] | select(. as $room | $place | contains($room)) ][0]) }' }
                - completeBooking:
                    if: $context.host == null or $context.room == null
                    call: human.task
                    with:
                      to: 'role:reception'
                      title: '${ "The booking of " + $context.booking.name + " is not complete. Who receives the visitor, and in which room?" }'
                      form:
                        type: object
                        required: [ host, room ]
                        properties:
                          host: { type: string, format: email }
                          room: { type: string, enum: [ orion, vega, lyra ] }
                      data: '${ { title: $context.booking.title, from: $context.booking.from, place: $context.booking.place, host: $context.booking.host } }'
                    export: { as: '$context + { host: .answers.host, room: .answers.room }' }
                - prepareRoom:
                    try:
                      - orderRoom:
                          call: tickets.create
                          timeout: { after: { minutes: 1 } }
                          with: { title: '${ "Prepare the room " + $context.room + " for " + $context.booking.name + ", " + $context.booking.from }' }
                    catch:
                      do:
                        - noTicket:
                            set: { id: null }
                    export: { as: '$context + { ticket: .id }' }
                - invite:
                    try:
                      - send:
                          call: notify.send
                          with:
                            to: ${ $context.booking.email }
                            template: visit-invitation
                            data: '${ { visit: $context.booking.id, subject: ("Your visit: " + ($context.booking.title // "welcome")), text: ($context.host + " expects you from " + $context.booking.from + ". Please bring your identity card and show it to the scanner at the reception.") } }'
                    catch:
                      do:
                        - noteNotInvited:
                            call: audit.note
                            with: { subject: '${ $context.booking.id }', text: the invitation could not be sent }
                - receive:
                    try:
                      - runVisit:
                          run:
                            workflow:
                              namespace: spalla
                              name: visitor
                              version: latest
                              input:
                                visit:
                                  id: ${ $context.booking.id }
                                  # The QR code is sent by e-mail.
                                  visitor: '${ { id: $context.booking.email, name: $context.booking.name, phone: $context.booking.email, email: $context.booking.email } }'
                                  host: { email: '${ $context.host }' }
                                  room: ${ $context.room }
                                  from: ${ $context.booking.from }
                                  until: ${ $context.booking.until }
                                  vehicle: null
                          output: { as: '{ outcome: "completed" }' }
                    catch:
                      errors:
                        with: { type: https://spalla.dev/errors/visitor-refused }
                      do:
                        - refused:
                            set: { outcome: refused }
          - calendar:
              do:
                - change:
                    listen:
                      to:
                        any:
                          - with: { type: visit.changed, source: 'connection:calendar', data: '${ .change != "created" }' }
                            correlate: { booking: { from: .data.id, expect: $context.booking.id } }
                          - with: { type: spalla.visit.arrived }
                            correlate: { booking: { from: .data.visit, expect: $context.booking.id } }
                    output: { as: '.[0]' }
                - which:
                    switch:
                      - deleted: { when: .change == "deleted", then: cancelled }
                      - moved: { when: .change == "updated", then: moved }
                      - arrived: { then: isHere }
                - cancelled:
                    set: { outcome: cancelled }
                    then: exit
                - moved:
                    set: ${ . }
                    output: { as: '{ outcome: "moved" }' }
                    export: { as: '$context + { booking: $input }' }
                    then: exit
                # `journey` ends much earlier.
                - isHere:
                    wait: ${ "PT" + (([0, (($context.booking.until | fromdate) - $task.startedAt.epoch.seconds)] | max | floor) + 2592000 | tostring) + "S" }

  - closeTicket:
      if: $context.ticket != null
      try:
        - closeOrder:
            call: tickets.close
            timeout: { after: { minutes: 1 } }
            with: { id: '${ $context.ticket }' }
      catch:
        do:
          - closeByHand:
              call: notify.send
              with:
                to: 'role:reception'
                template: close-ticket
                data: '${ { ticket: $context.ticket, text: ("Please close the ticket " + $context.ticket + " by hand: the visit is over.") } }'
      output: { as: '{ outcome: $input.outcome }' }
  - next:
      switch:
        - moved: { when: .outcome == "moved", then: visit }
        - cancelled: { when: .outcome == "cancelled", then: cancelInvitation }
        - over: { then: end }
  - cancelInvitation:
      try:
        - send:
            call: notify.send
            with:
              to: ${ $context.booking.email }
              template: visit-cancelled
              data: '${ { visit: $context.booking.id, subject: "Your visit is cancelled", text: ("Your visit on " + $context.booking.from + " is cancelled.") } }'
      catch:
        do:
          - noteNotSent:
              call: audit.note
              with: { subject: '${ $context.booking.id }', text: the visitor could not be notified of the cancellation }
      output: { as: '{ outcome: "cancelled" }' }
output:
  as: '{ visit: $context.booking.id, outcome: (.outcome // "over") }'
