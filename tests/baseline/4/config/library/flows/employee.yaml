# An employee from the first day to the last one: badge, access for the department, and the end of both. Runs as long as the employment. The
# event `employee.changed` with {person, change, department, lastDay, card} reports what changes: `moves`, `leaves` or `badge-lost`. The flow
# `employee-change` sends it, or a webhook of your HR system. For a lost badge, the flow `lost-badge` takes over. The cards of the person open
# what this flow grants, and so does its QR code. That is valid for a year; then the manager confirms that it is needed.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: employee
  version: '2.1.0'
  title: Employee, from the first day to the last
  summary: The badge and the access of an employee follow the department, and end on the last day.
  metadata:
    spalla/business-key: ${ .person }
    spalla/singleton: ${ .person }
    # An employee who leaves must not keep access because the flow was busy with something else.
    spalla/event-ttl: PT24H
    spalla/input: { person: employee, manager: person }
    spalla/settings:
      required: [ areas, reception, hr_staff, guards ]
      properties:
        areas: { order: 1, type: array, uniqueItems: true, items: { format: area }, title: Areas for every employee }
        department_areas:
          { order: 2, type: array, uniqueItems: true, items: { type: string, pattern: '^[^=]+=[^=]+$' }, title: More areas for departments,
            description: 'Write DEPARTMENT=AREA, for example production=workshop.' }
        access_groups:
          { order: 3, type: array, uniqueItems: true, items: { type: string, minLength: 1 }, title: Access groups of every employee,
            description: The employee is a member from the first day to the last. }
        tickets:
          { order: 4, format: connection, default: tickets, title: Ticketing system,
            description: The flow also works without it. }
        reception: { order: 5, format: role, default: reception, title: Role of the reception }
        hr_staff: { order: 6, format: role, default: operator, title: Role of human resources }
        guards: { order: 7, format: role, default: guard, title: Role of the guards }
input:
  schema:
    document:
      type: object
      required: [ person, department, manager, site, firstDay ]
      properties:
        person: { type: string, minLength: 1, examples: [ anna@example.com ], title: E-mail address of the employee }
        department: { type: string, minLength: 1, examples: [ production ], title: Department }
        manager: { type: string, minLength: 1, examples: [ max@example.com ], title: Manager, description: The full name or the e-mail address. }
        site: { type: string, minLength: 1, examples: [ main-building ], title: Building }
        firstDay: { type: string, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}$', examples: [ '2026-11-23' ], title: First day }
use:
  functions:
    # Never ends a flow: without a message service, the manager sees it in the audit trail.
    tellManager:
      try:
        - send:
            call: notify.send
            with: { to: '${ "user:" + .manager }', template: '${ .template }', data: '${ { person: .person, text: .text } }' }
      catch:
        do:
          - noteNotSent:
              call: audit.note
              with: { subject: '${ .person }', text: '${ "the manager could not be notified: " + .template }' }
do:
  - remember:
      set:
        person: ${ .person }
        department: ${ .department }
        manager: ${ .manager }
        site: ${ .site }
        firstDay: ${ .firstDay }
        lastDay: null
        badge: null
        blocked: false
      export: { as: . }
  - orderEquipment:
      try:
        - create:
            metadata: { spalla/milestone: Equipment }
            call: tickets.create
            timeout: { after: { minutes: 1 } }
            with: { title: '${ "Accounts and laptop for " + $context.person + ", " + $context.department + ", on " + $context.firstDay }' }
      catch:
        do:
          - orderByMessage: { call: tellManager, with: { template: order-equipment, person: '${ $context.person }', manager: '${ $context.manager }', text: '${ "Please order accounts and a laptop for " + $context.person }' } }

  - firstDay:
      fork:
        compete: true
        branches:
          - checkIdentity:
              metadata: { spalla/milestone: First day }
              call: human.task
              with:
                to: ${ "role:" + $settings.reception }
                title: ${ "First day of " + $context.person + " on " + $context.firstDay + ". Check an identity document and take the photo for the badge." }
                form: { type: object, required: [ samePerson ], properties: { samePerson: { type: boolean, title: This is the right person } } }
              output: { as: '{ next: (if .answers.samePerson then "badge" else "wrong person" end) }' }
          - changedBefore:
              listen:
                to:
                  one:
                    with:
                      type: employee.changed
                      source: '${ . == "webhook:hr" or test("^/flows/spalla/(employee-change|lost-badge)/") }'
                    correlate: { person: { from: .data.person, expect: $context.person } }
              output: { as: '.[0] | { next: (if .change == "leaves" and (.lastDay // "") < $context.firstDay then "never came" else "changed" end), department, lastDay }' }
          - neverCame:
              wait: ${ "PT" + ([3600, (($context.firstDay + "T00:00:00Z" | fromdate) - $task.startedAt.epoch.seconds + 604800)] | max | floor | tostring) + "S" }
              output: { as: '{ next: "never came" }' }
  - arrival:
      switch:
        - rightPerson: { when: .next == "badge", then: joinGroups }
        - wrongPerson: { when: .next == "wrong person", then: informHr }
        - changed: { when: .next == "changed", then: changeBefore }
        - absent: { then: noFirstDay }
  - changeBefore:
      set: ${ . }
      export: { as: '$context + { department: (.department // $context.department), lastDay: (.lastDay // $context.lastDay) }' }
      then: firstDay
  - informHr:
      try:
        - send:
            call: notify.send
            with:
              to: ${ "role:" + $settings.hr_staff }
              template: wrong-person
              data: '${ { person: $context.person, text: ("Somebody else came on the first day of " + $context.person + ".") } }'
      catch:
        do:
          - noteWrongPerson:
              call: audit.note
              with: { subject: '${ $context.person }', text: 'somebody else came on the first day, and HR could not be notified' }
      then: firstDay
  - noFirstDay:
      set: { outcome: never came }
      then: end

  - joinGroups:
      for: { each: group, in: '$settings.access_groups // []' }
      do:
        - join:
            call: access.addMember
            with: { group: '${ $group }', person: '${ $context.person }' }
  - issueBadge:
      try:
        - issue:
            metadata: { spalla/milestone: Badge }
            call: credential.issue
            with:
              holder: ${ $context.person }
              kind: card
              validUntil: ${ ($task.startedAt.epoch.seconds + 31536000) | todate }
      catch:
        retry: { delay: { seconds: 2 }, limit: { attempt: { count: 3 } } }
      export: { as: '$context + { previous: (if $context.blocked then null else $context.badge end), badge: .credentialId, issuedAt: $task.startedAt.epoch.seconds, blocked: false, printed: false }' }
  - giveAccess:
      for:
        each: area
        in: >-
          if $context.blocked then [] else
          $settings.areas + [ $settings.department_areas[]? | split("=") | select(.[0] == $context.department) | .[1] ] | unique
          | . - ($context.withheld // []) end
      do:
        - tryGrant:
            try:
              - grant:
                  call: access.grant
                  with:
                    credential: ${ $context.badge }
                    area: ${ $area }
                    # Local time of the doors, also while they are disconnected from the other buildings.
                    until: ${ if $context.lastDay == null then null else $context.lastDay + "T23:59:59" end }
            # Whoever has reported the change has no role in the building of the area. A flow that is paused would miss the last day.
            catch:
              errors: { with: { type: https://spalla.dev/errors/out-of-reach } }
              do:
                - withhold:
                    call: tellManager
                    with:
                      template: area-withheld
                      person: ${ $context.person }
                      manager: ${ $context.manager }
                      text: ${ $context.person + " has no access to " + $area + ". Ask somebody with a role in that building to report the department." }
                    export: { as: '$context + { withheld: (($context.withheld // []) + [ $area ]) }' }
  - employed:
      metadata: { spalla/milestone: Employment }
      fork:
        compete: true
        branches:
          - change:
              listen:
                to:
                  one:
                    with:
                      type: employee.changed
                      source: '${ . == "webhook:hr" or test("^/flows/spalla/(employee-change|lost-badge)/") }'
                    correlate: { person: { from: .data.person, expect: $context.person } }
              output: { as: '.[0]' }
          - lastDay:
              wait: ${ if $context.lastDay == null then "P3650D" else "PT" + ([1, (($context.lastDay + "T23:59:59Z" | fromdate) - $task.startedAt.epoch.seconds)] | max | floor | tostring) + "S" end }
              output: { as: '{ change: "leaves" }' }
          - handOver:
              do:
                - isPrinted:
                    switch:
                      - printed: { when: $context.printed or $context.blocked, then: nothingToDo }
                      - new: { then: print }
                - nothingToDo:
                    wait: { days: 3650 }
                - print:
                    call: human.task
                    with:
                      to: ${ "role:" + $settings.reception }
                      title: ${ "Give " + $context.person + " a card that is on their page, or print the badge " + $context.badge }
                    export: { as: '$context + { printed: true }' }
                    output: { as: '{ change: "printed" }' }
          - yearlyReview:
              do:
                # Two weeks before the badge ends.
                - nearlyAYear:
                    wait: ${ "PT" + ([1, ($context.issuedAt + 30326400 - $task.startedAt.epoch.seconds)] | max | floor | tostring) + "S" }
                - askManager:
                    try:
                      - stillNeeded:
                          call: human.approval
                          timeout: { after: { days: 10 } }
                          with:
                            to: ${ "user:" + $context.manager }
                            question: ${ "Does " + $context.person + " still work in the department " + $context.department + "? The badge ends soon." }
                            choices: [ no, yes ]
                    catch:
                      errors:
                        with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
                      do:
                        - askHr:
                            call: human.approval
                            with:
                              to: ${ "role:" + $settings.hr_staff }
                              question: ${ "The manager did not answer. Does " + $context.person + " still work here?" }
                              choices: [ no, yes ]
                    output: { as: '{ change: (if .choice == "yes" then "badge-needed" else "leaves" end) }' }
  - route:
      switch:
        - moves: { when: .change == "moves", then: move }
        - lostBadge: { when: .change == "badge-lost", then: blockCards }
        - newBadge: { when: .change == "badge-needed", then: issueBadge }
        - handedOver: { when: .change == "printed", then: endPreviousBadge }
        - leavesLater: { when: .change == "leaves" and .lastDay != null, then: planLastDay }
        - leavesNow: { when: .change == "leaves", then: endAccess }
        - other: { then: employed }
  - move:
      set: ${ . }
      export: { as: '$context + { department: (.department // $context.department), withheld: [] }' }
      then: endPreviousBadge
  - planLastDay:
      set: ${ . }
      export: { as: '$context + { lastDay: .lastDay }' }
  # A badge that ends soon is valid until its successor was handed over.
  - endPreviousBadge:
      if: $context.previous != null
      try:
        - revoke:
            call: credential.revoke
            with: { credential: '${ $context.previous }' }
      catch:
        do:
          - endedBefore:
              call: audit.note
              with: { subject: '${ $context.person }', text: the previous badge had ended already }
      export: { as: '$context + { previous: null }' }
  - endOldAccess:
      call: access.revoke
      with: { credential: '${ $context.badge }' }
      then: giveAccess
  - blockCards:
      try:
        - reportLost:
            call: credential.endBadges
            with: { person: '${ $context.person }', state: lost, kind: card, card: '${ .card }' }
      # The number is not that of a card of this person, so any of them can be the lost one.
      catch:
        do:
          - suspendCards:
              call: credential.endBadges
              with: { person: '${ $context.person }', state: suspended, kind: card }
  - blockBadge:
      call: resource.releaseAll
      with: { alsoRevokeCredentials: true }
      export: { as: '$context + { blocked: true, previous: null }' }
  - replaceBadge:
      run:
        await: false
        workflow:
          namespace: spalla
          name: lost-badge
          version: latest
          input: { person: '${ $context.person }', credential: '${ $context.badge }' }
      then: employed

  - endAccess:
      call: resource.releaseAll
      with: { alsoRevokeCredentials: true }
  # Access rules would still admit the cards.
  - endCards:
      metadata: { spalla/milestone: End of access }
      call: credential.endBadges
      with: { person: '${ $context.person }', state: expired }
  - leaveGroups:
      for: { each: group, in: '$settings.access_groups // []' }
      do:
        - leaveGroup:
            try:
              - leave:
                  call: access.removeMember
                  with: { group: '${ $group }', person: '${ $context.person }' }
            catch:
              do:
                - noteStillMember:
                    call: audit.note
                    with: { subject: '${ $context.person }', text: '${ "could not be removed from the access group " + $group }' }
  - closeAccounts:
      try:
        - create:
            call: tickets.create
            timeout: { after: { minutes: 1 } }
            with: { title: '${ "Close all accounts of " + $context.person }' }
      catch:
        do:
          - closeByMessage: { call: tellManager, with: { template: close-accounts, person: '${ $context.person }', manager: '${ $context.manager }', text: '${ "Please have all accounts closed of " + $context.person }' } }
  # No door needs a badge on the way out. A guard comes along, so that nothing is forgotten or taken.
  - whoIsInside:
      call: presence.snapshot
      with: { site: '${ $context.site }' }
  - farewell:
      switch:
        - inside: { when: '.people | index($context.person) != null', then: escort }
        - gone: { then: collect }
  - escort:
      try:
        - toTheExit:
            call: human.task
            timeout: { after: { hours: 1 } }
            with:
              to: ${ "role:" + $settings.guards }
              title: ${ $context.person + " is in the building without a valid badge. Escort them to the exit." }
      catch:
        do:
          - noteStillInside:
              call: audit.note
              with: { subject: '${ $context.person }', text: no guard confirmed that the person has left }
  - collect:
      try:
        - askManagerForReturns:
            metadata: { spalla/milestone: Return }
            call: human.task
            timeout: { after: { days: 14 } }
            with:
              to: ${ "user:" + $context.manager }
              title: ${ "Collect the company property from " + $context.person }
              checklist: [ badge, keys, laptop and phone, parking permit ]
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - askHrForReturns:
              call: human.task
              with:
                to: ${ "role:" + $settings.hr_staff }
                title: ${ "The manager did not confirm what " + $context.person + " has returned. Ask for it." }
output:
  as: '{ person: $context.person, outcome: (.outcome // "left") }'
