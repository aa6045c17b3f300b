# A quarter of an hour before the end of each shift, a guard writes down what is open, and another guard takes over. The register
# `shift-handover` is the log of the shifts.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: shift-handover
  version: '3.0.0'
  title: Handover between two shifts
  summary: A guard writes down what is open, and the next guard takes over.
  metadata:
    spalla/scope: site
    spalla/register: shift-handover
    # After an outage, the shift that was to hand over has left.
    spalla/start-within: PT1H
    spalla/settings:
      required: [ starts, guards, managers ]
      properties:
        starts:
          { order: 1, type: array, uniqueItems: true, items: { format: time }, default: [ '05:45', '13:45', '21:45' ], title: When a handover starts,
            description: A quarter of an hour before the end of each shift. }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
        managers: { order: 3, format: role, default: operator, title: Role of the managers }
schedule:
  cron: ${ $settings.starts }
input:
  from: '{ due: (.due // $workflow.startedAt.iso8601), open }'
do:
  # If the last shift has left without a report, the next one finds this task on its list.
  - write:
      metadata: { spalla/milestone: Waits for the report }
      call: human.task
      with:
        to: ${ "duty:" + $settings.guards }
        title: Hand over the shift
        checks: [ keys counted, radios charging, alarms and open doors checked, visitors still inside checked ]
        continueIfNotOk: true
        ask: [ complete, open ]
        due: PT30M
        escalate: [ '${ "duty:" + $settings.managers }' ]
  - keepReport: { call: entry.save-values, with: { values: { from: '${ .by | ltrimstr("user:") }', findings: '${ .notOk | join(", ") }' } } }
  - takeOver:
      metadata: { spalla/milestone: Waits for the next shift }
      call: human.approval
      with:
        to: ${ "role:" + $settings.guards }
        notBy: ${ $entry.from }
        question: Take over the shift? The last shift stays until somebody does.
        show: [ from, complete, findings, open, question, answer ]
        choices: [ take over, ask a question ]
        due: PT30M
        escalate: [ '${ "duty:" + $settings.managers }' ]
  - takenOver: { if: .choice == "take over", call: entry.save-values, with: { values: { to: '${ .by | ltrimstr("user:") }' } }, then: end }
  - keepQuestion: { call: entry.save-values, with: { values: { question: '${ .comment }' } } }
  - answer:
      call: human.task
      with:
        to: ${ "user:" + $entry.from }
        title: The next shift has a question.
        show: [ question ]
        ask: [ answer ]
        due: PT15M
        escalate: [ '${ "role:" + $settings.guards }' ]
      then: takeOver
output:
  as: '$entry | { from: "user:\(.from)", to: "user:\(.to)", complete, open }'
