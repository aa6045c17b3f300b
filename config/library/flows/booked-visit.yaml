# A visit that somebody has booked in the calendar. The host must be one of your active people. The service desk prepares the room, and the
# visit is entered as if the host had invited the visitor. If the booking is moved or deleted, so is the visit. Once the visitor is here, changes
# in the calendar no longer count.
# The connections are named `calendar`, `hrms` and `tickets`. Without one of the last two, remove the tasks that call it.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: booked-visit
  version: '2.0.0'
  title: Booked visit, from the calendar to the exit
  summary: Turns a booking in the calendar into an invitation, and orders the room.
  metadata:
    spalla/scope: mesh
    spalla/business-key: ${ .[0].data.id }
    spalla/singleton: ${ .[0].data.id }
    spalla/event-ttl: PT1H
    spalla/settings:
      properties:
        building: { order: 1, format: site, title: Building, description: Where the visits take place. Not needed if there is only one. }
        rooms:
          order: 2
          type: array
          items: { type: string, maxLength: 200 }
          title: Rooms
          description: Names of areas after “room/”. A booking gets the room whose name is in its place. Without any, visits have no room.
        reception: { order: 3, format: role, default: reception, title: Who completes a booking without a known host or room }
schedule:
  on:
    one:
      with: { type: visit.changed, source: 'connection:calendar', data: '${ .change != "deleted" }' }
do:
  - remember:
      set: ${ $workflow.input[0].data }
      export: { as: '{ booking: ., host: null, ticket: null, visit: null }' }
  # The first run of the feed also finds old bookings.
  - isOver:
      switch:
        - over: { when: '($context.booking.until | fromdate) < $task.startedAt.epoch.seconds', then: end }
        - begun: { when: '$context.booking.change == "updated" and ($context.booking.from | fromdate) < $task.startedAt.epoch.seconds', then: end }
        - ahead: { then: visit }

  - visit:
      fork:
        compete: true
        branches:
          - journey:
              do:
                # A changed booking whose visit has ended has no host: reception may have cancelled it for a reason.
                - findHost:
                    call: access.findPerson
                    with: { person: '${ $context.host // if $workflow.input[0].data.change == "created" then $context.booking.host else null end }' }
                    export: { as: '$context + { host: (if .active then .id else null end) }' }
                - checkHost:
                    metadata: { spalla/milestone: Host }
                    try:
                      - askHrms:
                          if: $context.host != null
                          call: hrms.findPerson
                          timeout: { after: { minutes: 1 } }
                          with: { id: '${ $context.named // $context.booking.host }' }
                          output: { as: '{ active }' }
                    catch:
                      do:
                        # Without the HRMS, it counts that the host is active here.
                        - noAnswer:
                            set: { active: true }
                    export:
                      as: >-
                        ($context.booking.place // "" | ascii_downcase) as $place | $context + { host: (if .active then $context.host else null end),
                          room: ([ $settings.rooms[]? | select(. as $room | $place | contains($room | ascii_downcase)) ] | max_by(length)) }
                - completeBooking:
                    if: $context.host == null or ($context.room == null and ($settings.rooms // []) != [])
                    call: human.task
                    with:
                      to: ${ "role:" + $settings.reception }
                      title: '${ "The booking of " + $context.booking.name + " is not complete. Who receives the visitor, and in which room?" }'
                      form: >-
                        ${ { type: "object", properties: ({ host: { type: "string", format: "email" }, not_a_visit: { type: "boolean", title: "Not a visit" } }
                          + if ($settings.rooms // []) == [] then {} else { room: { type: "string", enum: $settings.rooms } } end) } }
                      data: '${ { title: $context.booking.title, from: $context.booking.from, place: $context.booking.place, host: $context.booking.host } }'
                    export: { as: '$context + { host: (.answers.host // $context.host), named: (.answers.host // $context.named), room: .answers.room, isDismissed: .answers.not_a_visit }' }
                - isVisit:
                    switch:
                      - dismissed: { when: $context.isDismissed == true, then: dismiss }
                      - wanted: { then: confirmHost }
                - dismiss:
                    set: { outcome: deleted }
                    then: exit
                - confirmHost:
                    call: access.findPerson
                    with: { person: '${ $context.host }' }
                    export: { as: '$context + { host: (if .active then .id else null end) }' }
                - hasHost:
                    switch:
                      - unknown: { when: $context.host == null, then: completeBooking }
                      - known: { then: prepareRoom }
                - prepareRoom:
                    if: $context.room != null
                    try:
                      - localStart:
                          call: visit.localTime
                          with: { time: '${ $context.booking.from }', site: '${ $settings.building }' }
                      - orderRoom:
                          metadata: { spalla/milestone: Room }
                          call: tickets.create
                          timeout: { after: { minutes: 1 } }
                          with: { title: '${ "Prepare the room " + $context.room + " for " + $context.booking.name + ", " + .date + " " + .time[0:5] + " (" + .zone + ")" }' }
                    catch:
                      do:
                        - noTicket:
                            set: { id: null }
                    export: { as: '$context + { ticket: .id }' }
                - enter:
                    try:
                      - moveVisit:
                          if: $context.visit != null
                          call: visit.change
                          with: { visit: '${ $context.visit }', from: '${ $context.booking.from }', until: '${ $context.booking.until }', room: '${ $context.room }' }
                      - invite:
                          metadata: { spalla/milestone: Invitation }
                          if: $context.visit == null
                          call: visit.invite
                          with:
                            site: ${ $settings.building }
                            visit: '${ $context.booking | { id, visitor: { name, email }, host: { email: $context.host }, room: $context.room, from, until } }'
                          export: { as: '$context + { visit }' }
                      - untilOver:
                          metadata: { spalla/milestone: { title: Visit, expect: { outcome: completed } } }
                          listen:
                            to:
                              one:
                                with: { type: spalla.visit.changed, source: /visits, data: '${ .ended }' }
                                correlate: { visit: { from: .data.visit, expect: $context.visit } }
                          output: { as: '.[0].state | { outcome: (if . == "gone" then "completed" else . end) }' }
                    catch:
                      # The host has invited the visitor by hand, or the visit has ended meanwhile. Or this booking replaces one whose deletion
                      # the calendar has yet to report.
                      errors: { with: { type: https://spalla.dev/errors/conflict } }
                      retry: { when: '$context.visit == null and ($context.booking.until | fromdate) > $task.startedAt.epoch.seconds + 1200', delay: { minutes: 5 }, limit: { attempt: { count: 3 } } }
                      do:
                        - nothingToDo: { set: { outcome: over } }
          - calendar:
              do:
                - change:
                    listen:
                      to:
                        any:
                          - with: { type: visit.changed, source: 'connection:calendar', data: '${ .change != "created" }' }
                            correlate: { booking: { from: .data.id, expect: $context.booking.id } }
                          - with: { type: spalla.visit.changed, source: /visits, data: '${ .step == "arrived" }' }
                            correlate: { booking: { from: .data.reference, expect: $context.booking.id } }
                    output: { as: '.[0]' }
                - which:
                    switch:
                      - deleted: { when: .change == "deleted", then: cancelled }
                      - same: { when: '$context.visit != null and [ .change, .name, .place, .from, .until ] == ($context.booking | [ "updated", .name, .place, .from, .until ])', then: change }
                      - moved: { when: .change == "updated", then: moved }
                      - arrived: { then: isHere }
                - cancelled:
                    set: { outcome: deleted }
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
                to: ${ "role:" + $settings.reception }
                template: close-ticket
                data: '${ { ticket: $context.ticket, text: ("Please close the ticket " + $context.ticket + " by hand: the visit is over.") } }'
      output: { as: '{ outcome: $input.outcome }' }
      export: { as: '$context + { ticket: null }' }
  - next:
      switch:
        - moved: { when: .outcome == "moved", then: visit }
        - cancelled: { when: .outcome == "deleted", then: cancelInvitation }
        - over: { then: end }
  - cancelInvitation:
      try:
        - cancel: { if: $context.visit != null, call: visit.change, with: { visit: '${ $context.visit }', cancel: true } }
      catch:
        errors: { with: { type: https://spalla.dev/errors/conflict } }
        do:
          - tooLate: { call: audit.note, with: { subject: '${ $context.booking.id }', text: the booking was deleted after the visit had begun } }
      output: { as: '{ outcome: "cancelled" }' }
output:
  as: '{ visit: $context.booking.id, outcome: (.outcome // "over") }'
