# An employee leaves. Cards, PIN and number plates end first, so no answer and no other system can delay that.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: leaver
  version: '1.0.0'
  title: Somebody leaves
  summary: The badges of an employee end with the last day, or at once. Then accounts are closed and property is collected.
  tags: { replaces: spalla/employee-change }
  metadata:
    spalla/scope: site
    spalla/register: leaver
    # A report with another day is never dropped: the earliest one ends the badges.
    spalla/singleton: ${ [ .person, .lastDay ] }
    spalla/input: { person: employee, manager: person }
    spalla/settings:
      required: [ guards, hr_staff ]
      properties:
        guards: { order: 1, format: role, default: guard, title: Role of the guards }
        hr_staff: { order: 2, format: role, default: operator, title: Role of human resources }
        tickets: { order: 3, format: connection, title: Ticketing system, description: It gets a ticket for the accounts. }
input:
  schema:
    document:
      type: object
      required: [ person, manager ]
      properties:
        site: { type: string, minLength: 1, title: Building }
        person: { type: string, format: person, examples: [ anna@example.com ], title: Employee }
        manager: { type: string, format: person, examples: [ max@example.com ], title: Manager }
        lastDay: { type: string, format: date, title: Last day, description: Leave it empty to end the badges at once. }
do:
  - employed: { if: $entry.lastDay != null, call: entry.wait-until, with: { until: lastDay }, metadata: { spalla/milestone: Still employed } }
  - endBadges: { call: credential.endBadges, with: { person: '${ $entry.person }', state: expired }, metadata: { spalla/milestone: End of access } }
  - close:
      metadata: { spalla/milestone: { title: Accounts and property, target: P21D } }
      fork:
        branches:
          - escort:
              if: $entry.lastDay == null
              call: human.task
              with: { to: '${ "duty:" + $settings.guards }', title: 'The badges of this person have ended. If they are in the building, escort them out', show: [ person ], due: PT1H, escalate: [ '${ "role:" + $settings.hr_staff }' ] }
          - endLogin:
              call: human.task
              with: { to: '${ "role:" + $settings.hr_staff }', title: 'Choose "End all access" on the page of the person, for their login and passes', show: [ person ], due: PT12H }
          - closeAccounts: { if: $settings.tickets, call: tickets.create, with: { title: '${ "Close all accounts of " + $entry.person }' } }
          - property:
              do:
                - collect:
                    call: human.task
                    with: { to: '${ "user:" + $entry.manager }', title: Collect the property of the company, show: [ person ], checks: [ Badge, Keys, Laptop and phone ], continueIfNotOk: true, due: P14D, escalate: [ '${ "role:" + $settings.hr_staff }' ] }
                - keepMissing: { call: entry.save-values, with: { values: { missing: '${ .notOk | join(", ") }' } } }
                - claim: { if: $entry.missing != null, call: human.task, with: { to: '${ "role:" + $settings.hr_staff }', title: Ask for what was not returned, show: [ person, missing ] } }
