# A quarter of an hour before the end of each shift, a guard writes down what is open, and another guard takes over. If no one does, or the same
# guard stays, a manager decides.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: shift-handover
  version: '2.1.0'
  title: Handover between two shifts
  summary: A guard writes down what is open, and the next guard takes over.
  metadata:
    spalla/scope: site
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
do:
  - write:
      try:
        - askOutgoing:
            metadata: { spalla/milestone: Report of the shift }
            call: human.task
            timeout: { after: { minutes: 30 } }
            with:
              to: ${ "role:" + $settings.guards }
              title: Hand over the shift
              checklist: [ keys counted, radios charging, alarms and open doors checked, visitors still inside checked ]
              form:
                type: object
                required: [ complete ]
                properties:
                  complete: { type: boolean, title: All keys and radios are here }
                  open: { type: string, maxLength: 1000, title: What the next shift must know }
            output: { as: '{ from: .by, complete: .answers.complete, open: (.answers.open // "nothing") }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - notWritten:
              set: { from: null, complete: false, open: the last shift has written nothing }
      export: { as: . }
  - takeOver:
      try:
        - askIncoming:
            metadata: { spalla/milestone: { title: Takeover, expect: { choice: take over } } }
            call: human.approval
            timeout: { after: { minutes: 30 } }
            with:
              to: ${ "role:" + $settings.guards }
              question: '${ "Take over the shift? " + (if $context.complete then "Keys and radios are complete." else "Keys or radios are missing." end) + " Open: " + $context.open }'
              choices: [ take over, ask a question ]
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noOne:
              set: { choice: no one }
  - route:
      switch:
        - noOne: { when: .choice == "no one", then: findReplacement }
        - question: { when: .choice == "ask a question" and $context.from != null, then: answer }
        # Two shifts in a row.
        - sameGuard: { when: .by == $context.from, then: findReplacement }
        - done: { then: remember }
  - answer:
      try:
        - askAgain:
            call: human.task
            timeout: { after: { minutes: 15 } }
            with:
              to: ${ $context.from }
              title: '${ "The next shift asks: " + (.comment // "please call") }'
              form: { type: object, required: [ answer ], properties: { answer: { type: string, maxLength: 1000 } } }
            output: { as: .answers.answer }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noAnswer:
              set: '${ "no answer to a question" }'
      export: { as: '$context + { open: ($context.open + "; " + .)[-1000:] }' }
      then: takeOver
  - findReplacement:
      call: human.task
      with:
        to: ${ "role:" + $settings.managers }
        title: No other guard has taken over the shift. The last shift stays until you have found somebody.
      output: { as: '{ by }' }
  - remember:
      set: '${ { to: .by } }'
      export: { as: '$context + .' }
  - record:
      try:
        - append:
            metadata: { spalla/milestone: Entry in the workbook }
            call: sheet.appendRow
            with: { workbook: shift-log, values: '${ { building: $site, day: $local.date, time: $local.time, from: $context.from, to: $context.to, complete: $context.complete, open: $context.open } }' }
      catch:
        do:
          - noteMissingRow:
              call: audit.note
              with: { subject: shift-log, text: the row of this handover is missing, data: '${ $context }' }
output:
  as: $context
