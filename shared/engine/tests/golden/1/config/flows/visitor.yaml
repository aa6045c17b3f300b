# The journey of a visitor from the reception desk to the exit. Involves the ID scanner, the host, the doors, the car park, the meeting room
# and the visitor register. Input:
#   {visit: {id, visitor: {id, name, phone, document}, host: {email}, room, from, until, vehicle}}
# `from` and `until` are RFC 3339 times. `vehicle` is {plate, ev}, or null for visitors without a vehicle.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: visitor
  version: '1.0.0'
  title: Visitor journey, from arrival to exit
  metadata:
    spalla/scope: mesh
    spalla/business-key: ${ .visit.id }
    spalla/singleton: ${ .visit.id }
input:
  schema:
    document:
      type: object
      required: [visit]
      properties:
        visit:
          type: object
          required: [id, visitor, host, room, from, until]
          properties:
            id: { type: string, minLength: 1 }
            visitor:
              type: object
              required: [id, name, phone]
              properties:
                id: { type: string, minLength: 1 }
                name: { type: string, minLength: 1 }
                phone: { type: string, minLength: 1 }
            host:
              type: object
              required: [email]
              properties:
                email: { type: string, format: email, examples: [ anna@example.com ] }
            room: { type: string, minLength: 1, examples: [ orion ] }
            from: { type: string, format: date-time }
            until: { type: string, format: date-time }
            vehicle: { type: [object, 'null'], examples: [ { plate: B-AB 123, ev: true } ] }
use:
  timeouts:
    arrival: { after: { minutes: 10 } }
    answer: { after: { minutes: 10 } }
    spot: { after: { minutes: 2 } }
  retries:
    few:
      delay: { seconds: 2 }
      backoff: { exponential: {} }
      limit: { attempt: { count: 3 } }
  errors:
    visitorRefused:
      type: https://spalla.dev/errors/visitor-refused
      status: 403
      title: Visitor refused
do:
  - remember:
      set: ${ . }
      export:
        as: '{ visit: .visit }'

  - admit:
      try:
        - identify:
            try:
              - documentScanned:
                  listen:
                    to:
                      one:
                        with:
                          type: spalla.device.document-read
                          source: /sites/hq/devices/id-scanner
                        correlate:
                          visit: { from: .data.visitId, expect: $context.visit.id }
                  timeout: arrival
                  output:
                    as: '{ verified: (.[0].valid != false), by: "scanner" }'
            catch:
              errors:
                with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
              do:
                - guardChecks:
                    call: human.task:1.0.0@default
                    timeout: answer
                    with:
                      to: 'role:guard'
                      title: ${ "No document was scanned for " + $context.visit.visitor.name + ". Check it by hand." }
                      checklist: [ photo matches, document not expired, number written in the register ]
                      form:
                        type: object
                        required: [verified]
                        properties:
                          verified: { type: boolean }
                          idLast4: { type: string, maxLength: 4 }
                      data: '${ { visit: $context.visit.id } }'
                    output:
                      as: '{ verified: (.answers.verified == true), by: "guard" }'
            export:
              as: '$context + { identity: . }'
        - refuseUnverified:
            if: $context.identity.verified | not
            raise: { error: visitorRefused }

        - hostApproval:
            try:
              - askHost:
                  call: human.approval:1.0.0@default
                  timeout: answer
                  with:
                    to: ${ "user:" + $context.visit.host.email }
                    question: ${ "Admit " + $context.visit.visitor.name + "?" }
                    choices: [ approve, reject ]
                    data: '${ { visit: $context.visit.id } }'
            catch:
              errors:
                with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
              do:
                - askReception:
                    call: human.approval:1.0.0@default
                    timeout: answer
                    with:
                      to: 'role:reception'
                      question: ${ "The host did not respond. Admit " + $context.visit.visitor.name + "?" }
                      choices: [ approve, reject ]
                      data: '${ { visit: $context.visit.id } }'
        - refuseRejected:
            if: .choice != "approve"
            raise: { error: visitorRefused }

        - issueQr:
            try:
              - issue:
                  call: credential.issue:1.0.0@default
                  with:
                    holder: ${ $context.visit.visitor.id }
                    kind: qr
                    validFrom: ${ $context.visit.from }
                    validUntil: ${ $context.visit.until }
                    claims: '${ { visit: $context.visit.id } }'
            catch:
              as: problem
              retry: few
              do:
                - noQr:
                    raise:
                      error: { type: https://spalla.dev/errors/visitor-refused, status: 500, title: '${ $problem.title }' }
            export:
              as: '$context + { credential: . }'

        - prepareAccess:
            fork:
              branches:
                - mainEntrance:
                    call: access.grant:1.0.0@default
                    with:
                      credential: ${ $context.credential.credentialId }
                      area: main-entrance
                      from: ${ $context.visit.from }
                      until: ${ $context.visit.until }
                - parking:
                    do:
                      - byCar:
                          switch:
                            - car: { when: $context.visit.vehicle != null, then: takeSpot }
                            - onFoot: { then: noSpot }
                      - noSpot:
                          set: { unit: null }
                          then: exit
                      - takeSpot:
                          try:
                            - allocate:
                                call: resource.allocate:1.0.0@default
                                timeout: spot
                                with:
                                  pool: visitor-parking
                                  holder: ${ $context.visit.id }
                                  prefer: '${ { ev: ($context.visit.vehicle.ev == true) } }'
                                  queue: fifo
                          catch:
                            errors:
                              with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
                            do:
                              - carParkFull:
                                  set: { unit: null }
                      - stopIfFull:
                          switch:
                            - full: { when: .unit == null, then: exit }
                            - free: { then: raiseBarrier }
                      - raiseBarrier:
                          try:
                            - open:
                                call: device.command:1.0.0@default
                                with: { target: hq/parking-barrier, command: open, ack: { within: PT5S } }
                          catch:
                            do:
                              - askGuardToRaise:
                                  call: notify.send:1.0.0@default
                                  with:
                                    to: 'role:guard'
                                    template: barrier-by-hand
                                    data: '${ { visit: $context.visit.id, device: "hq/parking-barrier" } }'
                          output:
                            as: '{ unit: $input.unit }'
                - room:
                    do:
                      - grantRoom:
                          call: access.grant:1.0.0@default
                          with:
                            credential: ${ $context.credential.credentialId }
                            area: ${ "room/" + $context.visit.room }
                            from: ${ $context.visit.from }
                            until: ${ $context.visit.until }
                      - unlockRoom:
                          try:
                            - unlock:
                                call: device.command:1.0.0@default
                                with:
                                  target: ${ "hq/lock-" + $context.visit.room }
                                  command: unlock
                                  ack: { within: PT5S }
                          catch:
                            do:
                              - askGuardToUnlock:
                                  call: notify.send:1.0.0@default
                                  with:
                                    to: 'role:guard'
                                    template: room-by-hand
                                    data: '${ { visit: $context.visit.id, room: $context.visit.room } }'
            output:
              as: '{ spot: .[1].unit }'
            export:
              as: '$context + { access: . }'

        - notifyVisitor:
            try:
              - send:
                  call: notify.send:1.0.0@default
                  with:
                    to: ${ $context.visit.visitor.phone }
                    template: visit-ready
                    data: '${ { visit: $context.visit.id, credentialId: $context.credential.credentialId, qr: $context.credential.token, spot: $context.access.spot, room: $context.visit.room } }'
            catch:
              as: problem
              retry: few
              do:
                - noteFailedNotification:
                    call: audit.note:1.0.0@default
                    with:
                      subject: ${ $context.visit.id }
                      text: '${ "the visitor could not be notified: " + $problem.title }'
      catch:
        as: problem
        do:
          - undoEverything:
              call: resource.releaseAll:1.0.0@default
              with:
                holder: ${ $context.visit.id }
                alsoRevokeCredentials: true
          - notifyReception:
              try:
                - send:
                    call: notify.send:1.0.0@default
                    with:
                      to: 'role:reception'
                      template: visit-refused
                      data: '${ { visit: $context.visit.id, reason: $problem.title } }'
              catch:
                do:
                  - noteFailedNotification:
                      call: audit.note:1.0.0@default
                      with: { subject: '${ $context.visit.id }', text: reception could not be notified of the refusal }
          - refused:
              emit:
                event:
                  with:
                    type: spalla.visit.refused
                    subject: ${ $context.visit.id }
                    data: '${ { visit: $context.visit.id, reason: $problem.title } }'
          - stop:
              raise:
                error:
                  type: https://spalla.dev/errors/visitor-refused
                  status: 403
                  title: ${ $problem.title }

  - stay:
      fork:
        compete: true
        branches:
          - leaves:
              listen:
                to:
                  one:
                    with:
                      type: spalla.device.passed
                      source: '${ test("^/sites/hq/devices/turnstile-[0-9]+$") }'
                      data: '${ .direction == "out" }'
                    correlate:
                      credential: { from: .data.credentialId, expect: $context.credential.credentialId }
              output:
                as: '{ how: "left" }'
          - overstays:
              do:
                # Half an hour after the booked end; eight hours if it cannot be parsed.
                - untilBookedEnd:
                    wait: ${ "PT" + ([60, (try (($context.visit.until | fromdate) - $task.startedAt.epoch.seconds + 1800) catch 28800)] | max | floor | tostring) + "S" }
                - chase:
                    try:
                      - find:
                          call: human.task:1.0.0@default
                          timeout: { after: { hours: 4 } }
                          with:
                            to: 'role:guard'
                            title: ${ "Find the visitor " + $context.visit.visitor.name + ", who has overstayed" }
                            checklist: [ located, escorted out ]
                    catch:
                      do:
                        - noteNotFound:
                            call: audit.note:1.0.0@default
                            with: { subject: '${ $context.visit.id }', text: the overstaying visitor was not reported as found }
                    output:
                      as: '{ how: "overstayed" }'
      export:
        as: '$context + { exit: . }'

  - closeVisit:
      do:
        - release:
            call: resource.releaseAll:1.0.0@default
            with:
              holder: ${ $context.visit.id }
              alsoRevokeCredentials: true
        - visitorRow:
            try:
              - append:
                  call: sheet.appendRow:1.0.0@default
                  with:
                    workbook: visitor-register
                    sheet: visits
                    values: '${ { visit: $context.visit.id, visitor: $context.visit.visitor.name, host: $context.visit.host.email, from: $context.visit.from, until: $context.visit.until, exit: $context.exit.how } }'
            catch:
              retry: few
              do:
                - noteMissingRow:
                    call: audit.note:1.0.0@default
                    with: { subject: '${ $context.visit.id }', text: the row in the visitor register is missing }
        - finalAudit:
            call: audit.note:1.0.0@default
            with:
              subject: ${ $context.visit.id }
              text: visit closed
              data: '${ $context.exit }'
        - announce:
            emit:
              event:
                with:
                  type: spalla.visit.closed
                  subject: ${ $context.visit.id }
                  data: '${ { visit: $context.visit.id, exit: $context.exit.how } }'
output:
  as: '{ visit: $context.visit.id, outcome: "closed" }'
