# A new employee, up to the first day. Access rules decide what the card opens, so a later move needs no flow.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: joiner
  version: '1.0.0'
  title: Somebody joins
  summary: Card and equipment of a new employee are prepared, and reception hands over the card on the first day.
  tags: { replaces: spalla/employee }
  metadata:
    spalla/scope: site
    spalla/register: joiner
    spalla/singleton: ${ .person }
    spalla/input: { person: employee }
    spalla/settings:
      required: [ reception, hr_staff ]
      properties:
        reception: { order: 1, format: role, default: reception, title: Role of the reception }
        hr_staff: { order: 2, format: role, default: operator, title: Role of human resources }
        tickets: { order: 3, format: connection, title: Ticketing system, description: It gets a ticket for the accounts. }
input:
  schema:
    document:
      type: object
      required: [ person, firstDay ]
      properties:
        site: { type: string, minLength: 1, title: Building }
        person: { type: string, format: person, examples: [ anna@example.com ], title: Employee }
        firstDay: { type: string, format: date, examples: [ '2026-11-30' ], title: First day }
do:
  - join:
      fork:
        branches:
          - prepareCard:
              call: human.task
              with: { to: '${ "role:" + $settings.hr_staff }', title: 'Enter card, department and access groups on the page of the new employee', show: [ person, firstDay ] }
          - orderAccounts: { if: $settings.tickets, call: tickets.create, with: { title: '${ "Accounts and laptop for \($entry.person) on \($entry.firstDay)" }' } }
          - arrival:
              do:
                - expected: { call: entry.wait-until, with: { until: firstDay.from }, metadata: { spalla/milestone: Expected } }
                - identify:
                    metadata: { spalla/milestone: { title: First day, target: firstDay } }
                    call: human.approval
                    with: { to: '${ "duty:" + $settings.reception }', question: 'Is the new employee in front of you, with an identity document that matches?', show: [ person ] }
                - decide: { switch: [ here: { when: .choice == "approve", then: handOver } ] }
                - askHr:
                    metadata: { spalla/milestone: { title: Waits for a decision, target: P2D, optional: true } }
                    call: human.approval
                    with: { to: '${ "role:" + $settings.hr_staff }', question: 'The new employee has not come, or somebody else has. Still expect them? If not, end their access.', ask: [ firstDay ], show: [ person ] }
                - neverCame: { if: .choice == "reject", set: { outcome: refused }, then: end }
                - again: { switch: [ anotherDay: { then: expected } ] }
                - handOver:
                    metadata: { spalla/milestone: { title: Gets card and equipment, target: P1D } }
                    call: human.task
                    with: { to: '${ "duty:" + $settings.reception }', title: Hand over the card, show: [ person ] }
