# A badge is lost. It is blocked before any question. Reception then checks who asks for a replacement, and guards are called meanwhile if
# somebody uses the lost one. `credential` is a pass that a flow has issued.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: lost-badge
  version: '3.0.0'
  title: Lost badge
  summary: A lost badge is blocked at once, and its owner gets a badge for the day.
  metadata:
    spalla/scope: site
    spalla/register: lost-badge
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
        person: { type: string, format: person, examples: [ anna@example.com ], title: Whose badge is lost, description: The full name or the e-mail address. }
        card: { type: string, minLength: 1, title: Number of the lost card, description: 'Without a number, or with a wrong one, all cards of the person are blocked.' }
        credential: { type: string, minLength: 1 }
do:
  - blockPass: { if: $entry.credential != null, call: credential.revoke, with: { credential: '${ $entry.credential }' }, metadata: &blocking { spalla/milestone: Blocking } }
  - blockAllCards: { if: $entry.card == null and $entry.credential == null, call: credential.endBadges, with: { person: '${ $entry.person }', state: lost, kind: card }, metadata: *blocking }
  - blockCard:
      if: $entry.card != null
      metadata: *blocking
      try:
        - reportLost: { call: credential.endBadges, with: { person: '${ $entry.person }', state: lost, kind: card, card: '${ $entry.card }' } }
      catch:
        do:
          - suspendCards: { call: credential.endBadges, with: { person: '${ $entry.person }', state: suspended, kind: card } }
          - keepRemark: { call: entry.save-values, with: { values: { remark: 'The person has no card with this number, so all their cards are suspended.' } } }
  - today:
      fork:
        compete: true
        branches:
          - replacement:
              do:
                - askReception:
                    metadata: { spalla/milestone: { title: Identity check, target: P1D, expect: { choice: badge for today }, next: Go to reception to ask for a replacement. } }
                    call: human.approval
                    with: { to: '${ "duty:" + $settings.reception }', question: 'The badge is blocked. Is this person in front of you, and does the photo match?', show: [ person, remark ], choices: [ badge for today, wrong person, not here ] }
                    export: { as: . }
                - callGuard:
                    if: $context.choice == "wrong person"
                    call: human.task
                    with: { to: '${ "duty:" + $settings.guards }', title: Somebody else asks for this badge. Go to the reception, checks: [ Identity checked, Owner of the badge called ], due: PT10M }
                - noReplacement: { switch: [ other: { when: $context.choice != "badge for today", then: watch } ] }
                # A running flow `employee` makes a new badge.
                - requestNewBadge: { emit: { event: { with: { type: employee.changed, subject: '${ $entry.person }', data: { person: '${ $entry.person }', change: badge-needed } } } } }
                - noDayBadge: { switch: [ noAreas: { when: '($settings.areas // []) == []', then: watch } ] }
                - askUntil:
                    metadata: { spalla/milestone: { title: Gets a badge for the day, target: PT1H, optional: true } }
                    call: human.task
                    with: { to: '${ "duty:" + $settings.reception }', title: 'Until when is the badge for the day needed?', show: [ person ], ask: [ validUntil ] }
                - issue: { call: credential.issue, with: { holder: '${ $entry.person }', validUntil: '${ $entry.validUntil }', claims: { dayBadge: true } }, export: { as: $context + . } }
                - dayAccess:
                    for: { each: area, in: $settings.areas }
                    do:
                      - grant: { call: access.grant, with: { credential: '${ $context.credentialId }', area: '${ $area }' } }
                - handOver:
                    try:
                      - send: { call: notify.send, with: { to: '${ "user:" + $entry.person }', template: day-badge, data: { qr: '${ $context.token }', link: '${ $context.link }', text: 'Your lost badge is blocked. This QR code opens the entrance today:' } } }
                    catch:
                      do:
                        - print: { call: human.task, with: { to: '${ "duty:" + $settings.reception }', title: '${ "The badge for the day could not be sent. Print the QR code of " + $context.credentialId }' } }
                - endOfDay: { call: entry.wait-until, with: { until: validUntil }, metadata: { spalla/milestone: { title: Has a badge for the day, optional: true } }, then: exit }
                - watch: { wait: PT12H, metadata: { spalla/milestone: { title: Blocked, optional: true } } }
          - misuse:
              do:
                - lostBadgeUsed:
                    listen:
                      to:
                        any:
                          - with: { type: spalla.device.presented, source: '${ startswith("/sites/") }' }
                            correlate: { badge: { from: .data.credentialId, expect: '${ $entry.credential // "none" }' } }
                          - with: { type: spalla.access.denied, source: '${ startswith("/sites/") }', data: '${ .reason == "badge-lost" }' }
                            correlate: { person: { from: .data.holder, expect: $entry.person } }
                - look: { call: human.task, with: { to: '${ "duty:" + $settings.guards }', title: 'Somebody uses this lost badge. See who it is, and take it', due: PT15M, escalate: [ '${ "duty:" + $settings.reception }' ] }, then: lostBadgeUsed }
output:
  as: '{ person: $entry.person, outcome: ({ "badge for today": "replaced", "not here": "blocked" }[$context.choice] // $context.choice) }'
