# A visit that somebody has booked in the calendar, which is the connection `calendar`. One loop compares the newest booking with the register
# of visits, acts, and waits at one place, so the order of events does not matter.
#
# It runs in the mesh, so that guests are invited while their building is cut off. It has no register: the visit is the record of a booking.
#
# Context: `applied` is the time, place and organiser that the visit has got; only what differs from it is written, so corrections stay.
# `mustAsk`: nothing is entered or moved until reception has answered. `notice`: a task that holds nothing up. `other`: a visit that stands for
# this booking too, and `shared`: the booking as it was then.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: booked-visit
  version: '3.0.0'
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
          description: Their names, as under Settings. A booking gets the room whose name is in its place. Without any, visits have no room.
        reception: { order: 3, format: role, default: reception, title: Who completes a booking without a known host or room }
        hrms: { order: 4, format: connection, default: hrms, title: HR system, description: The flow also works without it. }
        tickets: { order: 5, format: connection, default: tickets, title: Ticketing system, description: The flow also works without it. }
schedule:
  on:
    one:
      with: { type: visit.changed, source: 'connection:calendar', data: '${ .change != "deleted" }' }
use:
  functions:
    readRegister:
      call: visit.find
      with:
        site: ${ $settings.building }
        visit: '${ $context.booking | { id, visitor: { name, email }, host: { email: $context.host }, from, until } }'
do:
  # A booking that changes without a running instance has been dealt with before.
  - remember:
      set: ${ $workflow.input[0].data }
      export: { as: '{ booking: ., mustAsk: (.change == "updated") }' }
  - findRoom:
      call: visit.findRoom
      with: { place: '${ $context.booking.place }', among: '${ $settings.rooms // [] }', site: '${ $settings.building }' }
      export:
        as: >-
          (($settings.rooms // []) != []) as $hasRooms | [ .room // if $hasRooms then $context.booking.place else null end ] as $place
          | $context + { time: [ $context.booking.from, $context.booking.until ], place: $place }
            + if $place == $context.place then {} else { room, lacksRoom: ($hasRooms and .room == null) } end
  - findVisit:
      call: readRegister
      export:
        as: >-
          (.phase | IN("over", "past")) as $isOver | $context + (if .own == null then { visit: null, applied: null } else {} end)
          | . + { isOff: (.isDeleted == true or (.time != .applied.time and $isOver)) }
  # An organiser from outside cannot choose the time or the room of a pass.
  - compare:
      switch:
        - calledOff: { when: $context.isOff, then: withdraw }
        - notEntered: { when: $context.visit == null or $context.mustAsk, then: findHost }
        - same: { when: '$context | [ .time, .place ] == [ .applied.time, .applied.place ]', then: findHost }
        - fromOutside: { when: $context.booking.host == null, then: withdraw }
        - moved: { then: moveVisit }
  - moveVisit:
      call: visit.change
      with:
        visit: ${ $context.visit }
        from: ${ if $context.time == $context.applied.time then null else $context.booking.from end }
        until: ${ if $context.time == $context.applied.time then null else $context.booking.until end }
        room: ${ if $context.place == $context.applied.place then .own.room else $context.room end }
      if: $context.time != $context.applied.time or .ownGoesOn
      export: { as: '$context | . + { applied: (.applied + { time, place }), notice: null, wasMoved: true }' }
  - moved: { set: { moved: true }, then: findHost }
  - withdraw:
      if: $context.applied.time != null
      call: visit.change
      with: { visit: '${ $context.visit }', cancel: true }
      export:
        as: >-
          $context + { mustAsk: ($context.mustAsk or $context.booking.host == null) } + if .ended then { visit: null, applied: null } else { applied: ($context.applied + { time: null }),
            notice: ("The meeting of " + .visitor.name + " is cancelled or over. The pass only lets the visitor out. Sign them out, or extend the visit.") } end
  # The register announces nothing about a visitor who stays in the building, but other bookings may rely on this visit.
  - announce:
      if: .ended == false
      emit: { event: { with: { type: spalla.booking.withdrawn, data: '${ { visit, step: "changed", ended } }' } } }
  - isOff:
      switch:
        - calledOff: { when: $context.isOff, then: planRoom }
        - stillOn: { then: findHost }

  - findHost:
      if: $context.organiser != [ $context.booking.host ]
      metadata: { spalla/milestone: Host }
      try:
        - askHrms:
            if: $context.booking.host != null
            call: hrms.findPerson
            timeout: { after: PT1M }
            with: { id: '${ $context.booking.host }' }
      catch:
        do:
          # Without the HRMS, it counts that the host is active here.
          - noAnswer:
              set: >-
                ${ { active: true, notice: (if $error.status == 404 and ($error.type | endswith("/configuration")) then null
                  else "The HR system has not confirmed " + $context.booking.host + ". Check that this host of " + $context.booking.name + " still works here." end) } }
      export: { as: '$context + { organiser: [ $context.booking.host ], host: (if .active then $context.booking.host else null end), notice: (.notice // $context.notice) }' }
  - confirmHost:
      call: access.findPerson
      with: { person: '${ $context.host }' }
      export: { as: '$context + { host: (if .active then .id else null end) }' }
  - findOthers:
      call: readRegister
      export:
        as: >-
          $context + if $context.visit != null then {} else
            { other, startsEarlier, endsLater, shared: ($context.shared // if .other == null then null else $context | [ .time, .place, .organiser ] end),
              mustAsk: ($context.mustAsk or ($context.isAnswered != true and .other == null and (.needsDecision or .own != null))) } end
          | . + { lacksHost: (.host == null and .organiser != .applied.organiser) }
  - decide:
      switch:
        - endedMeanwhile: { when: $context.visit != null and .own == null, then: findVisit }
        - overMeanwhile: { when: '$context.time != $context.applied.time and (.phase | IN("over", "past"))', then: findVisit }
        - held: { when: $context.mustAsk or $context.lacksHost or $context.other != null, then: planRoom }
        - entered: { when: .own != null, then: completeVisit }
        - incomplete: { when: $context.lacksRoom, then: planRoom }
        - complete: { then: invite }
  - invite:
      metadata: { spalla/milestone: Invitation }
      call: visit.invite
      with:
        site: ${ $settings.building }
        visit: '${ $context.booking | { id, visitor: { name, email }, host: { email: $context.host }, room: $context.room, from, until } }'
      export: { as: '$context + { visit, applied: ($context | { time, place, organiser }) }' }
      then: planRoom
  - completeVisit:
      if: $context.time != $context.applied.time or .ownGoesOn
      call: visit.change
      with:
        visit: ${ .own.visit }
        from: ${ if $context.time == $context.applied.time then null else $context.booking.from end }
        until: ${ if $context.time == $context.applied.time then null else $context.booking.until end }
        room: ${ if $context.place == $context.applied.place then .own.room else $context.room end }
        host: ${ if $context.organiser == $context.applied.organiser then null else $context.host end }
      export: { as: '$context + { visit, applied: ($context | { time, place, organiser }) }' }

  - planRoom:
      do:
        - readVisit:
            call: readRegister
            # Questions about a booking without a visit end with the meeting. A notice about a withdrawn one ends when that is extended.
            export:
              as: >-
                $context + { isAnswered: false, order: (if $context.applied.time != null and .own.room != null then .own | { room, from } else null end),
                  patience: (if $context.visit != null or $context.isOff then "P30D" else .remaining end),
                  notice: (if $context.applied.time == null and .ownGoesOn then null else $context.notice end) }
        - closeTicket:
            if: $context.ticket != null and $context.order != $context.ordered
            try:
              - closeOrder:
                  call: tickets.close
                  timeout: { after: PT1M }
                  with: { id: '${ $context.ticket }' }
            catch:
              do:
                - closeByHand:
                    try:
                      - tellReception:
                          call: notify.send
                          with:
                            to: ${ "role:" + $settings.reception }
                            template: close-ticket
                            data: { ticket: '${ $context.ticket }', text: '${ "Please close the ticket \($context.ticket) by hand: the visit has changed or is over." }' }
                    catch: { do: [ notSent: { call: audit.note, with: { subject: '${ $context.ticket }', text: the ticket is still open and reception could not be notified } } ] }
            export: { as: '$context + { ticket: null }' }
        - localStart:
            call: visit.localTime
            with: { time: '${ $context.order.from // $context.booking.from }', site: '${ $settings.building }' }
            export: { as: '$context + { start: (.date + " " + .time[0:5] + " (" + .zone + ")") }' }
        - prepareRoom:
            if: $context.order != null and $context.order != $context.ordered
            try:
              - nameRoom:
                  call: visit.findRoom
                  with: { place: '${ $context.order.room }', among: '${ $settings.rooms // [] }', site: '${ $settings.building }' }
                  export: { as: '$context + { roomTitle: (.entry // $context.order.room) }' }
              - orderRoom:
                  metadata: { spalla/milestone: Room }
                  call: tickets.create
                  timeout: { after: PT1M }
                  with: { title: '${ "Prepare the room " + $context.roomTitle + " for " + $context.booking.name + ", " + $context.start }' }
            catch:
              do:
                - noTicket:
                    set: >-
                      ${ { notice: (if $error.status == 404 and ($error.type | endswith("/configuration")) then null
                        else "The service desk has not confirmed the order. Have the room " + $context.roomTitle + " prepared for " + $context.booking.name + ", " + $context.start end) } }
            export: { as: '$context + { ticket: .id, notice: ([ $context.notice, .notice | strings ] | if . == [] then null else join(" ") end) }' }
      export: { as: '$context + { ordered: $context.order }' }

  - awaitNews:
      fork:
        compete: true
        branches:
          - event:
              do:
                - change:
                    listen:
                      to:
                        any:
                          - with: { type: visit.changed, source: 'connection:calendar' }
                            correlate: { booking: { from: .data.id, expect: $context.booking.id } }
                          - with: { type: spalla.visit.changed, source: /visits, data: '${ .ended or .step == "changed" }' }
                            correlate: { visit: { from: .data.visit, expect: '$context.visit // $context.other.visit // ""' } }
                          - with: { type: spalla.booking.withdrawn }
                            correlate: { other: { from: .data.visit, expect: '$context.other.visit // ""' } }
                    export:
                      as: >-
                        $context + { news: (.[0] | if .step != null or .change == "deleted" or .change != null and ($context.visit == null or $context.isDeleted == true
                          or [ .from, .until, .place, .host ] != ($context.booking | [ .from, .until, .place, .host ])) then . else null end) }
                # Open tasks stay as they are if only a title has changed.
                - matters:
                    switch:
                      - same: { when: $context.news == null, then: change }
                      - differs: { then: exit }
          - reception:
              do:
                - leftBehind:
                    if: $context | .shared != null and (.isDeleted == true or .shared != [ .time, .place, .organiser ])
                    call: human.task
                    with:
                      to: ${ "role:" + $settings.reception }
                      title: ${ "A meeting of " + $context.booking.name + " was cancelled or changed. It had no visit of its own. Check the time and room of the existing visit." }
                    export: { as: '$context + { shared: null }' }
                    output: { as: '{}' }
                    then: exit
                - need:
                    switch:
                      - finished: { when: $context.isOff and $context.visit == null, then: lastCall }
                      - invitedBefore: { when: $context.other != null, then: compareVisits }
                      - incomplete: { when: '$context | (.isOff | not) and (.mustAsk or .lacksHost or .lacksRoom)', then: completeBooking }
                      - complete: { then: inform }
                # For a change that came while the ticket was closed: it has started no second instance.
                - lastCall: { wait: PT1S, output: { as: '{ isFinished: true }' }, then: exit }
                - completeBooking:
                    call: human.task
                    with:
                      to: ${ "role:" + $settings.reception }
                      title: >-
                        ${ ([ $context.start, ($context.booking | .title, .place, .host) | strings | select(. != "") | .[0:150] ] | join(", ")) as $meeting
                          | if $context.lacksHost then "The booking of " + $context.booking.name + " has no organiser whom Spalla and the HR system know as active. Who receives the visitor? Meeting: " + $meeting
                          elif $context.mustAsk then "The booking of " + $context.booking.name + " has changed, or its visit was ended here. Enter the visit as booked? Meeting: " + $meeting
                          else "The booking of " + $context.booking.name + " is not complete. In which room is it? Meeting: " + $meeting end }
                      form: >-
                        ${ { type: "object", properties: ({ host: { type: "string", format: "email" }, not_a_visit: { type: "boolean", title: "Not a visit" } }
                          + if ($settings.rooms // []) == [] then {} else { room: { type: "string", enum: $settings.rooms } } end) } }
                      due: ${ $context.booking.from }
                    then: exit
                - compareVisits:
                    if: '$context | .compared != [ (.other | .from, .until, .room), .time, .place ] and (.startsEarlier or .endsLater or (.room != null and .room != .other.room))'
                    call: human.task
                    with:
                      to: ${ "role:" + $settings.reception }
                      title: '${ "A meeting overlaps the visit of " + $context.booking.name + ". Check the time and room of that visit. Meeting: " + ([ $context.start, ($context.booking | .title, .place) | strings ] | join(", ")) }'
                      due: ${ $context.booking.from }
                    export: { as: '$context | . + { compared: [ (.other | .from, .until, .room), .time, .place ] }' }
                - inform:
                    if: $context.notice != null and $context.visit != null
                    call: human.task
                    with: { to: '${ "role:" + $settings.reception }', title: '${ $context.notice }' }
                    export: { as: '$context + { notice: null }' }
                - idle: { wait: P30D, output: { as: '{}' } }
          - untilOver: { wait: '${ $context.patience }', output: { as: '{}' } }
      output: { as: $context.news // . }
      export: { as: '$context + { news: null }' }
  - readTime: { call: readRegister, output: { as: '$input + { phase }' } }
  - which:
      switch:
        - finished: { when: .isFinished == true, then: finish }
        # The feed forgets old meetings. The visit may have been moved here.
        - forgotten: { when: '.change == "deleted" and .phase == "past"', then: findVisit }
        - deleted: { when: .change == "deleted" or .answers.not_a_visit == true, then: drop }
        - booked: { when: .change != null, then: noteBooking }
        - answered: { when: .done == true, then: noteAnswer }
        - ofOther: { when: .step != null and $context.visit == null, then: noteOther }
        - ended: { when: .ended == true, then: noteEnd }
        - other: { then: findVisit }
  - drop:
      set: { isDismissed: '${ .change == null }' }
      export: { as: '$context + { isDeleted: true, outcome: "cancelled", mustAsk: ($context.mustAsk or .isDismissed) }' }
      then: findVisit
  - noteBooking:
      set: ${ . }
      export: { as: '$context + { booking: ., isDeleted: false }' }
      then: findRoom
  - noteAnswer:
      call: visit.findRoom
      with: { place: '${ .answers.room }', among: '${ [ .answers.room | strings ] }', site: '${ $settings.building }' }
      export:
        as: >-
          $context + { isAnswered: true, mustAsk: false, lacksRoom: false, notice: null, host: ($input.answers.host // $context.host), room: (.room // $context.room),
            applied: ($context.applied + (if .room == null then {} else { place: null } end) + if $input.answers.host == null then {} else { organiser: null } end) }
      then: confirmHost
  # The booking ends without a question only if its meeting has taken place in the other visit, or that was entered and cancelled by hand.
  - noteOther:
      call: readRegister
      export:
        as: >-
          $context + { mustAsk: ($context.mustAsk or (.other == null and ($input.ended | not))),
            shared: (if $input.ended then null else $context.shared end),
            isDeleted: ($context.isDeleted == true or $input.ended and .needsDecision and ($context.endsLater | not)
              and if $input.step == "cancelled" then $context.other.reference == $context.other.visit else .phase != "ahead" end) }
      then: findVisit
  # A visitor who is checked out before a postponed meeting may come again.
  - noteEnd:
      set:
        outcome: ${ if .state == "gone" then "completed" else .state end }
        isAhead: ${ .step == "checked-out" and $context.wasMoved == true and .phase == "ahead" }
      export: { as: '$context + { isDeleted: ($context.isDeleted == true or (.isAhead | not)), outcome }' }
      then: findVisit
  - finish:
      metadata: { spalla/milestone: { title: Visit, expect: { outcome: completed } } }
      set: { visit: '${ $context.booking.id }', outcome: '${ $context.outcome // "over" }' }
