# Reports a change of an employee to the flow `employee`: a lost badge, a new department, or the last day. For a person who must leave at once,
# omit `lastDay`.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: employee-change
  version: '1.1.0'
  title: An employee moves, leaves or has lost the badge
  summary: Reports to the flow for employees that somebody moves, leaves or has lost the badge.
  metadata:
    spalla/business-key: ${ .person }
input:
  schema:
    document:
      type: object
      required: [ person, change ]
      properties:
        person: { type: string, minLength: 1, examples: [ anna@example.com ], title: Employee, description: The full name or the e-mail address. }
        change: { type: string, enum: [ badge-lost, leaves, moves ], title: What has happened }
        department: { type: string, title: New department }
        card: { type: string, minLength: 1, title: Number of the lost card, description: 'Without a number, all cards of the person are blocked.' }
        lastDay: { type: string, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}$', title: Last day, description: Such as 2027-03-31. }
do:
  - announce:
      metadata: { spalla/milestone: Report }
      emit:
        event:
          with:
            type: employee.changed
            subject: ${ .person }
            data: ${ . }
output:
  as: $workflow.input
