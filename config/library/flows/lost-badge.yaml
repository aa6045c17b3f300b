# A badge is lost. It is blocked first, before any question. Then reception checks who asks for a replacement, the person gets a badge for the
# day, and guards are called if someone uses the lost one. It blocks the `credential` of a flow, or else the `card`, or else all cards of the
# person. For badges of the flow `employee`, start `employee-change` with `badge-lost`.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: lost-badge
  version: '2.2.0'
  title: Lost badge
  summary: A lost badge is blocked at once, and its owner gets a badge for the day.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .person }
    spalla/singleton: ${ .credential // .card }
    spalla/input: { person: requester, credential: credential }
    spalla/settings:
      required: [ reception, guards ]
      properties:
        areas:
          { order: 1, type: array, uniqueItems: true, items: { format: area }, title: Areas that the badge for the day opens,
            description: 'Without a choice, there is no badge for the day.' }
        reception: { order: 2, format: role, default: reception, title: Role of the reception }
        guards: { order: 3, format: role, default: guard, title: Role of the guards }
input:
  schema:
    document:
      type: object
      required: [ person ]
      properties:
        site: { type: string, minLength: 1, title: Building }
        person: { type: string, minLength: 1, examples: [ anna@example.com ], title: Whose badge is lost, description: The full name or the e-mail address. }
        card: { type: string, minLength: 1, title: Number of the lost card, description: 'Without a number, or with a wrong one, all cards of the person are blocked.' }
        credential: { type: string, minLength: 1 }
do:
  - remember:
      set: ${ . }
      export: { as: . }
  - blockCards:
      metadata: { spalla/milestone: Blocking }
      if: $context.card != null or $context.credential == null
      try:
        - reportLost:
            call: credential.endBadges
            with: { person: '${ $context.person }', state: lost, kind: card, card: '${ $context.card }' }
      # The number is not that of a card of this person, so any of them can be the lost one.
      catch:
        do:
          - suspendCards:
              call: credential.endBadges
              with: { person: '${ $context.person }', state: suspended, kind: card }
  - block:
      metadata: { spalla/milestone: Blocking }
      if: $context.credential != null
      try:
        - revoke:
            call: credential.revoke
            with: { credential: '${ $context.credential }' }
      catch:
        do:
          - notValid:
              call: audit.note
              with: { subject: '${ $context.person }', text: the lost badge was not valid any more }
  # Whoever asks for the replacement may be the wrong person.
  - identify:
      try:
        - askReception:
            metadata: { spalla/milestone: { title: Identity check, expect: { choice: badge for today }, next: Go to reception within an hour to ask for a replacement. } }
            call: human.approval
            timeout: { after: { hours: 1 } }
            with:
              to: ${ "role:" + $settings.reception }
              question: ${ "The badge of " + $context.person + " is blocked. Is this person in front of you, and does the photo match?" }
              choices: [ badge for today, wrong person, not here ]
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noAnswer:
              set: { choice: not here }
  - decide:
      switch:
        - rightPerson: { when: .choice == "badge for today", then: requestNewBadge }
        - wrongPerson: { when: .choice == "wrong person", then: callGuard }
        - notHere: { then: onlyBlocked }
  - onlyBlocked:
      set: { outcome: blocked }
      then: end
  - callGuard:
      call: human.task
      with:
        to: ${ "role:" + $settings.guards }
        title: ${ "Somebody asks for a badge of " + $context.person + ". Go to the reception." }
        checklist: [ identity checked, the owner of the badge called ]
      output: { as: '{ outcome: "wrong person" }' }
      then: end

  # The flow `employee` makes the new badge.
  - requestNewBadge:
      emit:
        event:
          with:
            type: employee.changed
            subject: ${ $context.person }
            data: '${ { person: $context.person, change: "badge-needed" } }'
  - hasDayBadge:
      switch:
        - none: { when: '($settings.areas // []) == []', then: today }
        - some: { then: dayBadge }
  - dayBadge:
      try:
        - issue:
            metadata: { spalla/milestone: Badge for the day }
            call: credential.issue
            with:
              holder: ${ $context.person }
              validUntil: ${ ($task.startedAt.epoch.seconds + 43200) | todate }
              claims: { dayBadge: true }
      catch:
        retry: { delay: { seconds: 2 }, limit: { attempt: { count: 3 } } }
      export: { as: '$context + { dayBadge: . }' }
  - dayAccess:
      for: { each: area, in: $settings.areas }
      do:
        - grant:
            call: access.grant
            with: { credential: '${ $context.dayBadge.credentialId }', area: '${ $area }' }
  - handOver:
      try:
        - send:
            call: notify.send
            with:
              to: ${ "user:" + $context.person }
              template: day-badge
              data: '${ { qr: $context.dayBadge.token, link: $context.dayBadge.link, text: "Your lost badge is blocked. This QR code opens the entrance today:" } }'
      catch:
        do:
          - print:
              try:
                - askReceptionToPrint:
                    call: human.task
                    timeout: { after: { hours: 1 } }
                    with:
                      to: ${ "role:" + $settings.reception }
                      title: ${ "The day badge could not be sent to " + $context.person + ". Print the QR code of " + $context.dayBadge.credentialId }
              catch:
                do:
                  - notPrinted:
                      call: audit.note
                      with: { subject: '${ $context.person }', text: reception has not printed the day badge }
  - today:
      fork:
        compete: true
        branches:
          - endOfDay:
              wait: { hours: 12 }
          - misuse:
              do:
                - lostBadgeUsed:
                    listen:
                      to:
                        any:
                          - with: { type: spalla.device.presented, source: '${ startswith("/sites/") }' }
                            correlate:
                              badge: { from: .data.credentialId, expect: '${ $context.credential // "none" }' }
                          - with: { type: spalla.access.denied, source: '${ startswith("/sites/") }', data: '${ .reason == "badge-lost" }' }
                            correlate:
                              person: { from: .data.holder, expect: $context.person }
                    output: { as: '.[0]' }
                - lookWhoItIs:
                    try:
                      - look:
                          call: human.task
                          timeout: { after: { minutes: 15 } }
                          with:
                            to: ${ "role:" + $settings.guards }
                            title: ${ "Somebody uses the lost badge of " + $context.person + ". See who it is, and take the badge." }
                    catch:
                      do:
                        - noGuardWent:
                            call: audit.note
                            with: { subject: '${ $context.person }', text: the lost badge was used and no guard could go there }
                    then: lostBadgeUsed
output:
  as: '{ person: $context.person, outcome: (.outcome // "replaced") }'
