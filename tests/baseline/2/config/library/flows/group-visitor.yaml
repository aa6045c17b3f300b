# One visitor of a group, from the ID scanner at the reception to the exit. Started by `group-visit`. A visitor who has lost the QR code scans
# the document again: the old code ends, and a new one is sent.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: group-visitor
  version: '1.0.0'
  title: Visitor of a group
  metadata:
    spalla/business-key: ${ .visitor.id }
    spalla/singleton: ${ .visitor.id }
input:
  schema:
    document:
      type: object
      required: [ visitor, group, host, from, until ]
      properties:
        visitor:
          type: object
          required: [ id, name, phone ]
          properties:
            id: { type: string, minLength: 1 }
            name: { type: string, minLength: 1 }
            phone: { type: string, minLength: 1 }
        group: { type: string, minLength: 1 }
        host: { type: string, minLength: 1, examples: [ anna@example.com ] }
        from: { type: string, format: date-time }
        until: { type: string, format: date-time }
use:
  functions:
    # Waits until some minutes after a time.
    waitUntil:
      wait: ${ "PT" + ([1, ((.time | fromdate) + 60 * .minutes - $task.startedAt.epoch.seconds)] | max | floor | tostring) + "S" }
do:
  - remember:
      set: ${ . }
      export: { as: . }
  - expect:
      call: visit.update
      with:
        site: hq
        state: expected
        visitor: '${ { name: $context.visitor.name, company: $context.group, phone: $context.visitor.phone } }'
        host: ${ $context.host }
        from: ${ $context.from }
        until: ${ $context.until }
  - arrival:
      fork:
        compete: true
        branches:
          - scanned:
              listen:
                to:
                  one:
                    with: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner }
                    correlate: { visitor: { from: .data.visitId, expect: $context.visitor.id } }
              output: { as: '{ state: (if .[0].valid == false then "doubtful" else "here" end) }' }
          - absent:
              do:
                - late: { call: waitUntil, with: { time: '${ $context.from }', minutes: 30 } }
                - informHost:
                    try:
                      - send:
                          call: notify.send
                          with:
                            to: ${ "user:" + $context.host }
                            template: visitor-late
                            data: '${ { visitor: $context.visitor.name, text: ($context.visitor.name + " of " + $context.group + " has not arrived yet.") } }'
                    catch:
                      do:
                        - noteNotSent:
                            call: audit.note
                            with: { subject: '${ $context.visitor.id }', text: the host does not know that the visitor is late }
                - endOfVisit: { call: waitUntil, with: { time: '${ $context.until }', minutes: 0 } }
              output: { as: '{ state: "absent" }' }
  - route:
      switch:
        - here: { when: .state == "here", then: issueQr }
        - absent: { when: .state == "absent", then: neverCame }
        - doubtful: { then: checkDocument }
  - neverCame:
      call: visit.update
      with: { state: cancelled, reason: did not come }
      output: { as: '{ outcome: "did not come" }' }
      then: end
  - checkDocument:
      try:
        - askGuard:
            call: human.approval
            timeout: { after: { minutes: 15 } }
            with:
              to: 'role:guard'
              question: ${ "The document of " + $context.visitor.name + " is not valid. Is it the right person?" }
              choices: [ admit, refuse ]
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noAnswer:
              set: { choice: refuse }
  - decide:
      switch:
        - admitted: { when: .choice == "admit", then: issueQr }
        - refused: { then: refuse }
  - refuse:
      call: visit.update
      with: { state: refused, reason: document not valid }
      output: { as: '{ outcome: "refused" }' }
      then: end

  - issueQr:
      try:
        - issue:
            call: credential.issue
            with:
              holder: ${ $context.visitor.id }
              # An hour more than booked, for people who stay longer.
              validUntil: ${ ([($context.until | fromdate), $task.startedAt.epoch.seconds] | max | floor) + 3600 | todate }
      catch:
        retry: { delay: { seconds: 2 }, limit: { attempt: { count: 3 } } }
      export: { as: '$context + { credential: . }' }
  - grantEntrance:
      call: access.grant
      with: { credential: '${ $context.credential.credentialId }', area: main-entrance }
  - recordArrival:
      call: visit.update
      with: { state: waiting, credential: '${ $context.credential.credentialId }' }
  - sendQr:
      try:
        - send:
            call: notify.send
            with:
              to: ${ $context.visitor.phone }
              template: visit-ready
              data: '${ { qr: $context.credential.token, link: $context.credential.link, text: "Welcome. This QR code opens the entrance:" } }'
      catch:
        do:
          - print:
              try:
                - askReception:
                    call: human.task
                    timeout: { after: { minutes: 30 } }
                    with:
                      to: 'role:reception'
                      title: ${ "Print the QR code " + $context.credential.credentialId + " for " + $context.visitor.name }
              catch:
                do:
                  - notPrinted:
                      call: audit.note
                      with: { subject: '${ $context.visitor.id }', text: reception has not printed the QR code }
  - stay:
      fork:
        compete: true
        branches:
          - presence:
              do:
                - passes:
                    listen:
                      to:
                        one:
                          with:
                            type: spalla.device.passed
                            source: '${ test("^/sites/hq/devices/turnstile-[0-9]+$") }'
                          correlate: { credential: { from: .data.credentialId, expect: $context.credential.credentialId } }
                - direction:
                    switch:
                      - out: { when: '.[0].direction == "out"', then: left }
                      - in: { then: enters }
                - enters:
                    call: visit.update
                    with: { state: inside }
                    then: passes
                - left:
                    set: { how: left }
          # Reception or a guard saw the visitor leave.
          - recorded:
              do:
                - exitRecorded:
                    listen:
                      to:
                        one:
                          with: { type: spalla.visit.left }
                          correlate: { visit: { from: .data.visit, expect: $workflow.id } }
                    output: { as: '{ how: "recorded" }' }
          - lostQr:
              do:
                # The scanner may read a document twice on arrival.
                - sameScan:
                    wait: { minutes: 6 }
                - scansAgain:
                    listen:
                      to:
                        one:
                          with: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: '${ .valid != false }' }
                          correlate: { visitor: { from: .data.visitId, expect: $context.visitor.id } }
                    output: { as: '{ how: "lost the QR code" }' }
          - overstays:
              do:
                - halfAnHourMore: { call: waitUntil, with: { time: '${ $context.until }', minutes: 30 } }
                - find:
                    try:
                      - search:
                          call: human.task
                          timeout: { after: { hours: 4 } }
                          with:
                            to: 'role:guard'
                            title: ${ "The visit is over. Find " + $context.visitor.name + " of " + $context.group }
                            checklist: [ found, escorted to the exit ]
                    catch:
                      do:
                        - noteNotFound:
                            call: audit.note
                            with: { subject: '${ $context.visitor.id }', text: the visitor was not reported as found }
                    output: { as: '{ how: (if .done == true then "escorted out" else "not found" end) }' }
  - next:
      switch:
        - lostQr: { when: .how == "lost the QR code", then: endOldQr }
        # Stays on the list of people inside, until somebody records that they have left.
        - notFound: { when: .how == "not found", then: end }
        - left: { then: recordExit }
  - endOldQr:
      call: credential.revoke
      with: { credential: '${ $context.credential.credentialId }' }
      then: issueQr
  - recordExit:
      call: visit.update
      with: { state: gone }
      output: { as: '{ outcome: $input.how }' }
output:
  as: '{ visitor: $context.visitor.id, outcome: (.outcome // .how) }'
