# Working time from the doors: a row for each stay in the workbook `attendance`. Starts when an employee whose card is declared (`cards` of the
# person) comes in. If the exit was not recorded, the employee is asked; after 14 hours, a guard looks first.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: attendance
  version: '2.1.0'
  title: Working time of a day
  summary: Records in a workbook when employees come and go.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .[0].data.holder }
    spalla/singleton: ${ .[0].data.holder }
    spalla/settings:
      required: [ entrances, guards, hr_staff ]
      properties:
        entrances:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Entrances and exits,
            description: 'The turnstiles, doors or readers that report who passes.' }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
        hr_staff: { order: 3, format: role, default: operator, title: Role of human resources }
schedule:
  on:
    one:
      with:
        type: spalla.device.passed
        subject: '${ IN($settings.entrances[]?) }'
        data: '${ .direction == "in" and .holder != null }'
do:
  - comesIn:
      metadata: { spalla/milestone: Arrival }
      set: '${ { person: $workflow.input[0].data.holder, day: $local.date, from: $local.time } }'
      export: { as: . }
  - inside:
      metadata: { spalla/milestone: Working day }
      fork:
        compete: true
        branches:
          - goesOut:
              listen:
                to:
                  one:
                    with:
                      type: spalla.device.passed
                      subject: '${ IN($settings.entrances[]?) }'
                      data: '${ .direction == "out" }'
                    correlate: { person: { from: .data.holder, expect: $context.person } }
              output: { as: '{ next: "record" }' }
          - tooLong:
              do:
                - longDay:
                    wait: { hours: 14 }
                - look:
                    try:
                      - askGuard:
                          call: human.approval
                          timeout: { after: { hours: 1 } }
                          with:
                            to: ${ "role:" + $settings.guards }
                            question: ${ $context.person + " came in 14 hours ago and has not left. Call or look. Are they still here?" }
                            choices: [ they have left, they are OK and stay ]
                    catch:
                      errors:
                        with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
                      do:
                        - noAnswer:
                            set: { choice: no answer }
                    output: { as: '{ next: (if .choice == "they are OK and stay" then "wait" else "ask" end) }' }
  - route:
      switch:
        - stays: { when: .next == "wait", then: inside }
        - exitMissing: { when: .next == "ask", then: askPerson }
        - left: { then: leaves }
  - leaves:
      set: '${ { until: $local.time } }'
      then: record
  - askPerson:
      try:
        - whenLeft:
            metadata: { spalla/milestone: { title: Time of leaving, optional: true } }
            call: human.task
            timeout: { after: { days: 3 } }
            with:
              to: ${ "user:" + $context.person }
              title: ${ "Your exit on " + $context.day + " was not recorded. When did you leave?" }
              form: { type: object, required: [ until ], properties: { until: { type: string, title: Time, examples: [ '17:30' ], pattern: '^[0-2][0-9]:[0-5][0-9]$' } } }
            output: { as: '{ until: .answers.until }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - unknown:
              set: { until: unknown }
  - record:
      try:
        - append:
            metadata: { spalla/milestone: Entry in the workbook }
            call: sheet.appendRow
            with: { workbook: attendance, values: '${ { person: $context.person, day: $context.day, from: $context.from, until: .until } }' }
      catch:
        do:
          - enterByHand:
              call: human.task
              with:
                to: ${ "role:" + $settings.hr_staff }
                title: '${ "Enter the working time of " + $context.person + " by hand. " + $context.day + ", " + $context.from + " to " + $input.until }'
      output: { as: $input }
output:
  as: '{ person: $context.person, day: $context.day, from: $context.from, until: .until }'
