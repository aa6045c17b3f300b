# A building receives a visitor: watch list, parking space, agreement, ID, approval, pass. It runs in the building, also while that is cut off.
# The register of visits starts it for each invitation and each walk-in, follows the visitor in and out, and ends the visit. It can also be
# started by hand, with the visit as its input.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: visitor
  version: '2.1.0'
  title: Visitor
  summary: Receives a visitor, from the invitation or the front door to the exit.
  tags: { form: visit, kinds: true }
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .visit.id }
    spalla/singleton: ${ .visit.id }
    spalla/settings:
      properties:
        entrances:
          order: 1
          type: array
          items: { format: place }
          default: [ main-entrance ]
          title: Entrances
          description: Every pass opens these doors. Whoever goes out through them is no longer in the building.
        rooms:
          order: 2
          type: array
          items: { format: place }
          title: Rooms
          description: A host can choose one of them for the pass. Without any, the areas whose names begin with “room/” are offered.
        approval:
          order: 3
          enum: [ always, walk-ins, never ]
          labels: { always: For every visitor, walk-ins: Not for invited visitors on their day, never: Never }
          default: always
          title: The host must admit the visitor
        reception:
          order: 4
          format: role
          default: reception
          title: Reception
          description: People with this role check documents, and can admit a visitor in place of the host.
        host_minutes:
          order: 5
          type: integer
          minimum: 1
          maximum: 240
          default: 10
          title: Minutes for the host to answer
          description: After that, reception gets a message too.
        id_check:
          order: 6
          enum: [ none, reception, scanner ]
          labels: { none: No check, reception: Reception checks the document, scanner: 'A scanner checks the document, else reception' }
          default: none
          title: Identity document
        agreement_title: { order: 7, type: string, maxLength: 200, default: House rules, title: Title of the agreement }
        agreement_text:
          order: 8
          format: text
          title: Text of the agreement
          description: Visitors sign it before the visit or at the tablet. Leave it empty if there is nothing to sign.
        agreement_version: { order: 9, type: string, maxLength: 50, default: '1', title: Version of the agreement }
        security:
          order: 10
          format: role
          default: guard
          title: Security
          description: People with this role decide about a visitor who is blocked or may be on the watch list. If no one has it, the operators do.
        car_park:
          order: 11
          type: array
          items: { format: place }
          default: [ car-park ]
          title: Barriers of the car park
          description: The pass of a visitor who comes by car opens them.
        parking_spaces:
          order: 12
          type: array
          items: { type: string, maxLength: 50 }
          title: Parking spaces for visitors
          description: Each car gets one, and none gets in when all are taken. Without any, spaces are not counted.
        charging_spaces: { order: 13, type: array, items: { type: string, maxLength: 50 }, title: Further spaces with a charging point }
        barrier_before_check_in:
          order: 14
          type: boolean
          default: false
          title: Invited visitors can drive in before the check-in
        early_minutes: { order: 15, type: integer, minimum: 0, maximum: 240, default: 15, title: Minutes for which a pass opens before the visit }
        closing_time:
          order: 16
          format: time
          default: '00:00'
          title: End of the day
          description: Visitors who have not checked out by then count as gone.
        language: { order: 17, enum: [ en, de ], labels: { en: English, de: Deutsch }, default: en, title: Language of the messages }
        workbook:
          order: 18
          type: string
          title: Workbook for the visitor register
          description: If it is set, each visit adds a row to this file in the folder of workbooks.
        short_codes:
          order: 19
          type: boolean
          default: false
          title: Short QR codes
          description: Passes have ten digits instead of a signed code, for readers that cannot read long codes.
        text_hosts:
          order: 20
          type: boolean
          default: false
          title: Hosts also get a text message
          description: This needs a connection such as Twilio. Otherwise, only hosts whom no e-mail reaches get one.
        photo:
          order: 30
          type: boolean
          default: false
          title: The tablet offers to take a photo
          description: Reception sees it. It stays at the gateway of the tablet, and is deleted when the visit ends.
        suggest_hosts:
          order: 31
          type: boolean
          default: true
          title: The tablet suggests hosts
          description: Up to five names, after a visitor has typed three letters.
        default_host:
          order: 32
          format: person
          title: Host of visitors who ask for reception
          description: Without one, it is a person with the role of the reception.
        privacy_text:
          order: 33
          format: text
          title: Privacy notice
          description: The tablet shows it below what is stored and for how long. Name who is responsible, and whom visitors can ask.
input:
  schema:
    document:
      type: object
      required: [ visit ]
      properties:
        visit:
          type: object
          required: [ id, visitor, host, from, until ]
          properties:
            id: { type: string, minLength: 1, maxLength: 200, examples: [ visit-1 ], title: Reference }
            visitor:
              type: object
              title: Who is coming
              required: [ name ]
              properties:
                id: { type: string, minLength: 1, maxLength: 200, title: Reference }
                name: { type: string, minLength: 1, maxLength: 200, examples: [ Vera Vogel ] }
                company: { type: [ string, 'null' ], maxLength: 200 }
                email: { type: [ string, 'null' ], maxLength: 200, examples: [ vera@example.org ], title: E-mail address }
                phone: { type: [ string, 'null' ], maxLength: 200, title: Mobile phone }
            host:
              type: object
              required: [ email ]
              properties:
                email: { type: string, minLength: 1, maxLength: 200, examples: [ host@example.com ], title: E-mail address }
            room: { type: [ string, 'null' ], minLength: 1, maxLength: 200 }
            from: { type: string, format: date-time }
            until: { type: string, format: date-time }
            daily: { type: boolean, title: Each day at these hours }
            vehicle:
              type: [ object, 'null' ]
              examples: [ { plate: B-AB 123, ev: true } ]
              properties:
                plate: { type: [ string, 'null' ], title: Number plate }
                ev: { type: [ boolean, 'null' ], title: Needs a charging point }
use:
  # Those without arguments return the visit. A message that cannot be sent stops nothing; the visit shows it.
  functions:
    checkWatchList:
      do:
        - noteRevision: { call: visit.wait, export: { as: '$context + { compared: .revision, name: .visitor.name, host: (.team // "user:" + .host) }' } }
        - compare:
            try:
              - screen: { call: visit.screen }
            catch:
              retry: { delay: { seconds: 2 }, limit: { attempt: { count: 3 } } }
              do:
                # Nobody gets a pass unchecked.
                - notCompared: { set: { entries: null } }
        - askSecurity:
            if: .entries != []
            do:
              - suspendPass:
                  if: $context.credentialId != null
                  call: visit.pass
                  output: { as: $input }
              - decide:
                  fork:
                    branches:
                      - ask:
                          call: human.approval
                          with:
                            to: ${ .standIn // ("role:" + $settings.security) }
                            question: '${ "Security check: can " + $context.name + " visit?" }'
                            choices: [ approve, reject ]
                            data: '${ { watchList: .entries } }'
                          output: { as: '. + { entries: $input.entries }' }
                      - tellSecurity:
                          try:
                            - send: { call: visit.notify, with: { about: question, to: '${ .standIn // ("role:" + $settings.security) }' } }
                          catch: { do: [ notSent: { set: { delivered: false } } ] }
              - recordDecision:
                  call: visit.record
                  with:
                    step: ${ if .[0].choice == "approve" then "cleared" else "stopped" end }
                    by: ${ .[0].by }
                    comment: ${ .[0].comment }
                    entries: ${ .[0].entries }
                  output: { as: '$input[0] + { isBlocked: ((.ended | not) and any($input[0].entries[]?; . == "blocked")) }' }
              # The visit of somebody who is inside goes on after a refusal, and the pass stays suspended.
              - awaitCheckOut: { if: .choice != "approve", call: visit.wait, with: { for: [ end ] } }
        # An approval lifts no block.
        - afterBlock:
            switch:
              - lookAgain: { when: .isBlocked == true, then: noteRevision }
              - decided: { then: read }
        - read: { call: visit.wait }
    # Before the visitor is admitted, only for the car park.
    givePass:
      do:
        - reserveSpace:
            call: visit.park
            with: { spaces: '${ $settings.parking_spaces }', chargingSpaces: '${ $settings.charging_spaces }' }
            output:
              as: '. + { parks: (.vehicle != null and (.space != null or ([ $settings.parking_spaces[]?, $settings.charging_spaces[]? ] == []))) }'
        - issue:
            if: .admitted or .credentialId != null or (.parks and $settings.barrier_before_check_in)
            call: visit.pass
            with:
              entrance: ${ if .admitted then $settings.entrances else [] end }
              room: >-
                ${ if .admitted then [ (.room // empty | if IN($settings.rooms[]?) then . else "room/" + . end), .visitKind.opens[]? ]
                  else [] end }
              carPark: ${ if .parks and (.admitted or $settings.barrier_before_check_in) then $settings.car_park else [] end }
              earlyMinutes: ${ $settings.early_minutes // 0 }
              shortCode: ${ $settings.short_codes == true }
            export: { as: '$context + { credentialId }' }
    # Host and reception can both answer at once; reception gets a message only if the host is not reached or takes too long.
    askHost:
      fork:
        compete: true
        branches:
          - host:
              call: human.approval
              with: { to: '${ $context.host }', question: '${ .question }', choices: '${ .choices }' }
          - reception:
              call: human.approval
              with: { to: '${ "role:" + $settings.reception }', question: '${ .question }', choices: '${ .receptionChoices // .choices }' }
          # The question was about another name, or for another host. The result has no choice.
          - corrected: { call: visit.wait, with: { for: [ correction ] } }
          - reminders:
              do:
                - awaitReminder: { call: visit.wait, with: { for: [ host-reminder ] } }
                - stillWaits:
                    switch:
                      - over: { when: .ended, then: exit }
                      - waits: { then: remindHost }
                - remindHost:
                    try:
                      - send: { call: visit.notify, with: { about: question, to: '${ $context.host }' } }
                    catch: { do: [ notSent: { set: { delivered: false } } ] }
                    then: awaitReminder
          - messages:
              do:
                - tellHost:
                    try:
                      - send: { call: visit.notify, with: { about: question, to: '${ $context.host }' } }
                    catch: { do: [ notSent: { set: { delivered: false } } ] }
                - giveTime:
                    if: .delivered == true
                    wait: ${ "PT\($settings.host_minutes // 10)M" }
                - tellReception:
                    try:
                      - send: { call: visit.notify, with: { about: question, to: '${ "role:" + $settings.reception }' } }
                    catch: { do: [ notSent: { set: { delivered: false } } ] }
                - leaveItToThem: { call: visit.wait, with: { for: [ end ] } }
do:
  - open:
      call: visit.open
      with: { visit: '${ .visit }', site: '${ $site }', closingTime: '${ $settings.closing_time }' }
      export: { as: '{ name: .visitor.name, host: (.team // "user:" + .host), reference }' }

  - journey:
      fork:
        compete: true
        branches:
          # Cancelled, refused, checked out, or the day is over. All open questions end with it.
          - untilOver: { call: visit.wait, with: { for: [ end ] } }
          - receive:
              do:
                - isCourier:
                    switch:
                      - courier: { when: .kind == "delivery", then: handOver }
                      - visitor: { then: watchList }
                - handOver:
                    fork:
                      compete: true
                      branches:
                        - askRecipient: { call: askHost, with: { question: '${ $context.name + " has a delivery." }', choices: [ coming, leave-it ] } }
                        - nobodyAnswers:
                            do:
                              - timeForRecipient: { wait: '${ "PT\($settings.host_minutes // 10)M" }' }
                              - timeForReception: { wait: '${ "PT\($settings.host_minutes // 10)M" }' }
                              - noAnswer: { set: { choice: null } }
                - recordAnswer:
                    call: visit.record
                    with: { step: '${ if .choice == null then "unanswered" else "answered" end }', by: '${ .by }', choice: '${ .choice }', comment: '${ .comment }' }
                    then: exit

                # Again after each change and at the arrival: the list may have changed since the invitation.
                - watchList: { call: checkWatchList, metadata: { spalla/milestone: { title: Watch list, expect: { ended: false } } } }
                - hasArrived:
                    switch:
                      - over: { when: .ended, then: exit }
                      - here: { when: .arrivedAt != null, then: announceArrival }
                      - expected: { then: prepareParking }
                - prepareParking: { call: givePass }
                - sendParkingPass:
                    if: .credentialId != null and .vehicle != null and $context.sent != [ .space, .credentialId ]
                    try:
                      - send: { call: visit.notify, with: { about: pass } }
                    catch: { do: [ notSent: { set: { delivered: false } } ] }
                    output: { as: $input }
                    export: { as: '$context + { sent: [ .space, .credentialId ] }' }
                - awaitArrival:
                    call: visit.wait
                    with: { for: [ arrival, change ], revision: '${ $context.compared }' }
                    then: watchList

                - announceArrival:
                    metadata: { spalla/milestone: Arrival }
                    emit:
                      event:
                        with: { type: spalla.visit.arrived, subject: '${ .reference }', data: '${ { visit: .reference, site } }' }
                    output: { as: $input }
                - agreement:
                    if: (.visitKind.agreement // $settings.agreement_text // "") | test("\\S")
                    call: visit.wait
                    with: { for: [ agreement ], text: '${ .visitKind.agreement // $settings.agreement_text }' }
                - identify:
                    metadata: { spalla/milestone: { title: Identity check, optional: true } }
                    if: >-
                      (.ended | not) and (.idCheck.valid == false or ($settings.id_check != "none" and .idCheck == null)
                        or ($settings.id_check == "reception" and (.idCheck.by | startswith("device:"))))
                    fork:
                      compete: true
                      branches:
                        - checked:
                            call: visit.wait
                            with: { for: [ '${ if $settings.id_check == "reception" then "id-check-by-person" else "id-check" end }' ] }
                        - byHand:
                            do:
                              - askReception:
                                  call: human.approval
                                  with:
                                    to: ${ "role:" + $settings.reception }
                                    question: ${ "Is the identity document of " + $context.name + " valid?" }
                                    choices: [ valid, not-valid ]
                              - recordCheck:
                                  call: visit.record
                                  with: { step: '${ if .choice == "valid" then "id-checked" else "id-rejected" end }', by: '${ .by }', comment: '${ .comment }' }
                        - reminder:
                            do:
                              - giveTime: { wait: '${ "PT\($settings.host_minutes // 10)M" }' }
                              - tellReception:
                                  try:
                                    - send: { call: visit.notify, with: { about: question, to: '${ "role:" + $settings.reception }' } }
                                  catch: { do: [ notSent: { set: { delivered: false } } ] }
                              - leaveItToThem: { call: visit.wait, with: { for: [ end ] } }
                # A typed name proves nothing, and neither does an invitation for another day.
                - needsApproval:
                    switch:
                      - over: { when: .ended, then: exit }
                      - admitted: { when: .admitted, then: changedSinceRestart }
                      - never: { when: (.visitKind.approval // $settings.approval) == "never", then: admitAtOnce }
                      - invited: { when: '(.visitKind.approval // $settings.approval) == "walk-ins" and .kind == "invited" and .proof != "name" and .onTime', then: admitAtOnce }
                      - ask: { then: noteHost }
                - admitAtOnce:
                    call: visit.record
                    with: { step: admitted }
                    export: { as: '$context + { unasked: true }' }
                    then: changedMeanwhile
                # The building has lost data, and the flow has started again. Only a policy needs a second approval.
                - changedSinceRestart: { if: .revision != $context.compared, call: checkWatchList }
                - replacePass: { call: givePass }
                - isReplaced:
                    switch:
                      - ask: { when: .needsApproval == true, then: noteHost }
                      - covered: { then: changedMeanwhile }
                - noteHost: { call: visit.wait, export: { as: '$context + { name: .visitor.name, host: (.team // "user:" + .host) }' } }
                # With `coming`, the visitor is admitted too, and waits to be fetched.
                - approval:
                    call: askHost
                    with: { question: '${ "Admit " + $context.name + "?" }', choices: [ approve, coming, reject ], receptionChoices: [ approve, reject ] }
                # An approval does not count if the visitor was blocked meanwhile.
                - readBlock: { call: visit.wait, output: { as: '$input + { blocked }' } }
                - afterCorrection: { if: '.choice == null or (.blocked == true and .choice != "reject")', call: checkWatchList, then: needsApproval }
                - recordApproval:
                    call: visit.record
                    with: { step: '${ if .choice == "approve" or .choice == "coming" then "admitted" else "refused" end }', by: '${ .by }', choice: '${ .choice }', comment: '${ .comment }' }
                - isAdmitted:
                    metadata: { spalla/milestone: { title: Admission, expect: { ended: false } } }
                    switch:
                      - over: { when: .ended, then: exit }
                      - admitted: { then: changedMeanwhile }

                - changedMeanwhile: { if: .revision != $context.compared, call: checkWatchList }
                - pass: { call: givePass, export: { as: '$context + { sent: .credentialId }' }, metadata: { spalla/milestone: Pass } }
                - stay:
                    fork:
                      branches:
                        - sendPass:
                            if: .credentialId != null
                            try:
                              - send: { call: visit.notify, with: { about: pass } }
                            catch:
                              retry: { delay: { seconds: 30 }, backoff: { exponential: {} }, limit: { attempt: { count: 3 } } }
                              do:
                                # The visit shows it, and reception can print the pass.
                                - notSent: { set: { delivered: false } }
                        - followRequests:
                            do:
                              - awaitRequest: { call: visit.wait, with: { for: [ pass-request ] } }
                              - goesOn:
                                  switch:
                                    - over: { when: .ended, then: exit }
                                    - requested: { then: sendPassAgain }
                              - sendPassAgain:
                                  try:
                                    - send: { call: visit.notify, with: { about: pass } }
                                  catch: { do: [ notSent: { set: { delivered: false } } ] }
                                  then: awaitRequest
                        - announceToHost:
                            if: $context.unasked == true
                            try:
                              - send: { call: visit.notify, with: { about: arrival, to: '${ $context.host }' } }
                            catch: { do: [ notSent: { set: { delivered: false } } ] }
                        - followChanges:
                            do:
                              - awaitChange: { call: visit.wait, with: { for: [ change ], revision: '${ $context.compared }' } }
                              - isOver:
                                  switch:
                                    - over: { when: .ended, then: exit }
                                    - changed: { then: compareAgain }
                              - compareAgain: { call: checkWatchList }
                              - changePass: { call: givePass }
                              # A policy can require an approval, and the earlier one was for the visit as it was.
                              - isCovered:
                                  switch:
                                    - outdated: { when: .needsApproval == true, then: askAgain }
                                    - covered: { then: sendNewPass }
                              - askAgain:
                                  fork:
                                    compete: true
                                    branches:
                                      - answered:
                                          call: askHost
                                          with: { question: '${ "The visit of " + $context.name + " has changed. Approve it?" }', choices: [ approve, reject ] }
                                      - changedAgain: { call: visit.wait, with: { for: [ change ], revision: '${ $context.compared }' } }
                              - approvedPass: { if: .choice == "approve", call: givePass }
                              # The correction of an address has ended the earlier one.
                              - sendNewPass:
                                  if: .credentialId != null and .credentialId != $context.sent
                                  try:
                                    - send: { call: visit.notify, with: { about: pass } }
                                  catch: { do: [ notSent: { set: { delivered: false } } ] }
                                  output: { as: $input }
                                  export: { as: '$context + { sent: .credentialId }' }
                              - readAgain: { call: visit.wait, then: awaitChange }

  - close: { call: visit.wait, with: { for: [ end ] }, export: { as: '$context + { outcome: .state }' }, metadata: { spalla/milestone: End of the visit } }
  - addRow:
      if: ($settings.workbook // "") != "" and .arrivedAt != null
      try:
        - append:
            call: sheet.appendRow
            with:
              workbook: ${ $settings.workbook }
              sheet: visits
              values: '${ { visit: .reference, visitor: .visitor.name, host, from, until, exit: .state } }'
      catch:
        retry: { delay: { seconds: 2 }, backoff: { exponential: {} }, limit: { attempt: { count: 3 } } }
        do:
          - noteMissingRow:
              call: audit.note
              with: { subject: '${ $context.reference }', text: the row in the visitor register is missing }
          - tellOperators:
              try:
                - send:
                    call: notify.send
                    with:
                      to: role:operator
                      template: workbook-row-missing
                      data: { text: '${ "The visit \($context.reference) could not be added to the workbook \($settings.workbook)." }' }
              catch: { do: [ notSent: { set: { delivered: false } } ] }
      output: { as: $input }
  - announce:
      emit:
        event:
          with:
            type: ${ if .state == "refused" then "spalla.visit.refused" else "spalla.visit.closed" end }
            subject: ${ .reference }
            data: '${ { visit: .reference, site, exit: .state, reason } }'
output:
  as: '{ visit: $context.reference, outcome: $context.outcome }'
