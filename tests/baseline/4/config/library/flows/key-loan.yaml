# A key, a laptop or another asset is lent and returned. `asset` is the name of a pool, whose units are the pieces. Its fields are in the
# register `key-loan`, whose owner gets a request that waits too long, and can close it.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: key-loan
  version: '3.0.0'
  title: A key or an asset is lent
  summary: Reception lends a key or a laptop, and takes it back.
  metadata:
    spalla/scope: site
    spalla/register: key-loan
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
  - reserve:
      metadata: { spalla/milestone: { title: Waits for a piece, target: PT1H, next: All pieces are lent. You get the next one that comes back. } }
      call: resource.allocate
      with: { pool: '${ $entry.asset }', queue: fifo }
  - keepUnit: { call: entry.save-values, with: { values: { unit: '${ .unit }' } } }
  - handOver:
      metadata: { spalla/milestone: { title: Waits at reception, target: PT2H, next: Collect it at reception within two hours. } }
      call: human.task
      with:
        to: ${ "role:" + $settings.reception }
        title: ${ "Give \($entry.unit) to \($entry.person). Compare the photo on the badge." }
        ask: [ samePerson ]
  - wrongPerson:
      if: $entry.samePerson == false
      do:
        - freePiece: { call: resource.release, with: { pool: '${ $entry.asset }' } }
        - callGuard:
            call: human.task
            with:
              to: ${ "duty:" + $settings.guards }
              title: ${ "Somebody asked for \($entry.unit) in the name of \($entry.person). Go to the reception." }
              due: PT10M
        - refused: { call: entry.save-values, with: { values: { outcome: wrong person } }, then: end }
  - loan:
      metadata: { spalla/milestone: { title: Lent, target: until, next: Return it to reception in time. } }
      fork:
        compete: true
        branches:
          - takeBack:
              call: human.task
              with:
                to: ${ "role:" + $settings.reception }
                title: ${ "Take back \($entry.unit) from \($entry.person)" }
                ask: [ condition ]
          - overdue:
              do:
                - untilDue: { call: entry.wait-until, with: { until: until } }
                - remind:
                    try:
                      - send:
                          call: notify.send
                          with:
                            to: ${ "user:" + $entry.person }
                            template: loan-due
                            data: { text: '${ "Please return \($entry.unit) to the reception now." }' }
                    catch:
                      do:
                        - notSent: { call: audit.note, with: { subject: '${ $workflow.id }', text: the reminder could not be sent } }
                - twoHours: { call: entry.wait-until, with: { until: until, plus: PT2H } }
                - search:
                    call: human.task
                    with:
                      to: ${ "duty:" + $settings.guards }
                      title: ${ "\($entry.unit) is overdue. Ask \($entry.person) for it." }
                      ask: [ condition ]
  - returned: { if: $entry.condition == "complete", call: entry.save-values, with: { values: { outcome: returned } }, then: end }
  # The piece stays reserved, so that it is not lent in the meantime.
  - replace:
      metadata: { spalla/milestone: { title: Waits for a replacement, target: P7D, optional: true } }
      call: human.task
      with:
        to: ${ "role:" + $settings.facility_staff }
        title: ${ "\($entry.unit), lent to \($entry.person), is \($entry.condition). Replace it. If a key is lost, change the lock." }
  - replaced: { call: entry.save-values, with: { values: { outcome: '${ "replaced, because it was " + $entry.condition }' } } }
output:
  as: '$entry | { person, outcome }'
