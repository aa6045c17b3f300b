# A key, a laptop or another asset is lent and returned. `asset` is the name of a pool, whose units are the pieces. A piece that is lost or
# damaged is not lent again until it is replaced. `until` is an RFC 3339 time.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: key-loan
  version: '2.1.0'
  title: A key or an asset is lent
  summary: Reception lends a key or a laptop, and takes it back.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .person }
    spalla/input: { person: requester, asset: pool }
    spalla/settings:
      required: [ reception, guards, facility_staff ]
      properties:
        reception: { order: 1, format: role, default: reception, title: Role of the reception }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
        facility_staff: { order: 3, format: role, default: engineer, title: Role of the facility staff }
input:
  schema:
    document:
      type: object
      required: [ asset, person, until ]
      properties:
        site: { type: string, minLength: 1, title: Building }
        asset: { type: string, minLength: 1, examples: [ master-keys ], title: What is needed }
        person: { type: string, minLength: 1, examples: [ anna@example.com ], title: Who borrows it, description: The full name or the e-mail address. }
        until: { type: string, format: date-time, title: Back by }
do:
  - remember:
      set: ${ . }
      export: { as: . }
  - reserve:
      try:
        - allocate:
            metadata: { spalla/milestone: { title: Reservation, next: All pieces are lent. You get the next one that comes back. } }
            call: resource.allocate
            timeout: { after: { hours: 1 } }
            with: { pool: '${ $context.asset }', queue: fifo }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noneFree:
              set: { unit: null }
      export: { as: '$context + { unit: .unit }' }
  - free:
      switch:
        - found: { when: .unit != null, then: handOver }
        - allLent: { then: allLent }
  - allLent:
      try:
        - informPerson:
            call: notify.send
            with:
              to: ${ "user:" + $context.person }
              template: none-free
              data: '${ { asset: $context.asset, text: ("All pieces of " + $context.asset + " are lent. Please try again later.") } }'
      catch:
        do:
          - noteNotSent:
              call: audit.note
              with: { subject: '${ $context.person }', text: could not be notified that all pieces are lent }
      output: { as: '{ outcome: "none free" }' }
      then: end
  - handOver:
      try:
        - give:
            metadata: { spalla/milestone: { title: Handover, expect: { outcome: lent }, next: Collect it at reception within two hours. } }
            call: human.task
            timeout: { after: { hours: 2 } }
            with:
              to: ${ "role:" + $settings.reception }
              title: ${ "Give " + $context.unit + " of " + $context.asset + " to " + $context.person + ". Compare the photo on the badge." }
              form: { type: object, required: [ samePerson ], properties: { samePerson: { type: boolean, title: This is the right person } } }
            output: { as: '{ outcome: (if .answers.samePerson then "lent" else "wrong person" end) }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - notFetched:
              set: { outcome: not fetched }
  - lentOrNot:
      switch:
        - lent: { when: .outcome == "lent", then: loan }
        - wrongPerson: { when: .outcome == "wrong person", then: callGuard }
        - notFetched: { then: end }
  - callGuard:
      try:
        - look:
            call: human.task
            timeout: { after: { minutes: 30 } }
            with:
              to: ${ "role:" + $settings.guards }
              title: ${ "Somebody asked for " + $context.asset + " in the name of " + $context.person + ". Go to the reception." }
      catch:
        do:
          - noteNoGuard:
              call: audit.note
              with: { subject: '${ $context.person }', text: '${ "somebody else asked for " + $context.asset + ", and no guard came" }' }
      output: { as: '{ outcome: "wrong person" }' }
      then: end

  - loan:
      metadata: { spalla/milestone: { title: Return, expect: { condition: complete }, next: Return it to reception in time. } }
      fork:
        compete: true
        branches:
          - takeBack:
              call: human.task
              with:
                to: ${ "role:" + $settings.reception }
                title: ${ "Take back " + $context.unit + " of " + $context.asset + " from " + $context.person }
                form: { type: object, required: [ condition ], properties: { condition: { type: string, enum: [ complete, damaged, lost ] } } }
              output: { as: '{ condition: .answers.condition }' }
          - late:
              do:
                - untilDue:
                    wait: ${ "PT" + ([1, (($context.until | fromdate) - $task.startedAt.epoch.seconds)] | max | floor | tostring) + "S" }
                - remind:
                    try:
                      - send:
                          call: notify.send
                          with:
                            to: ${ "user:" + $context.person }
                            template: loan-due
                            data: '${ { asset: $context.asset, unit: $context.unit, text: ("Please return " + $context.unit + " of " + $context.asset + " to the reception now.") } }'
                    catch:
                      do:
                        - noteNotSent:
                            call: audit.note
                            with: { subject: '${ $context.person }', text: the reminder could not be sent }
                - twoHours:
                    wait: { hours: 2 }
                - search:
                    call: human.approval
                    with:
                      to: ${ "role:" + $settings.guards }
                      question: ${ $context.unit + " of " + $context.asset + " is overdue. Ask " + $context.person + " for it." }
                      choices: [ complete, damaged, lost ]
                    output: { as: '{ condition: .choice }' }
  - back:
      switch:
        - complete: { when: .condition == "complete", then: returned }
        - damagedOrLost: { then: replace }
  - returned:
      set: { outcome: returned }
      then: end
  # The unit stays reserved, so that it is not lent in the meantime.
  - replace:
      metadata: { spalla/milestone: { title: Replacement, optional: true } }
      call: human.task
      with:
        to: ${ "role:" + $settings.facility_staff }
        title: '${ $context.unit + " of " + $context.asset + " is " + .condition + ". Replace it. If a key is lost, change the lock." }'
      output: { as: '{ outcome: ("replaced, because it was " + $input.condition) }' }
output:
  as: '{ person: $context.person, outcome: .outcome }'
