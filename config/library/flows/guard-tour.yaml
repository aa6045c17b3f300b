# The tour of a guard at night: each checkpoint must report within 15 minutes after the previous one. Otherwise the guard is asked, and without
# an answer within three minutes, somebody looks for them.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: guard-tour
  version: '2.1.0'
  title: Guard tour
  summary: A guard walks from checkpoint to checkpoint, and help is sent if they do not answer.
  metadata:
    spalla/scope: site
    # After an outage, no one is to be searched for on a tour that was due hours ago.
    spalla/start-within: PT1H
    spalla/singleton: '"tour"'
    # A tag from an earlier tour does not count.
    spalla/event-ttl: PT0S
    # A guard can also start a tour under Requests.
    spalla/input: {}
    spalla/settings:
      required: [ checkpoints, starts, guards, managers, facility_staff, operators ]
      properties:
        checkpoints: { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Checkpoints }
        starts: { order: 2, type: array, uniqueItems: true, items: { format: time }, default: [ '22:00' ], title: When a tour starts }
        guards: { order: 3, format: role, default: guard, title: Role of the guards }
        managers: { order: 4, format: role, default: operator, title: Role of the managers }
        facility_staff: { order: 5, format: role, default: engineer, title: Role of the facility staff }
        operators: { order: 6, format: role, default: operator, title: Role of the operators }
schedule:
  cron: ${ $settings.starts }
do:
  - plan:
      set: { missing: '${ $settings.checkpoints }', last: the start }
      export: { as: . }
  - start:
      try:
        - askGuards:
            metadata: { spalla/milestone: Start of the tour }
            call: human.task
            timeout: { after: { minutes: 20 } }
            with:
              to: ${ "role:" + $settings.guards }
              title: Start the tour
              checklist: [ radio and torch work, keys taken ]
            output: { as: '{ guard: .by }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noGuard:
              set: { guard: null }
      export: { as: '$context + .' }
  - started:
      switch:
        - started: { when: .guard != null, then: checkpoint }
        - noGuard: { then: findGuard }
  - findGuard:
      call: human.task
      with:
        to: ${ "role:" + $settings.managers }
        title: No guard has started the tour. Find out whether the guards are OK, and send a replacement.
      output: { as: '{ outcome: "not started" }' }
      then: end

  - checkpoint:
      try:
        - tag:
            metadata: { spalla/milestone: { title: Checkpoints, next: The guard walks to the next checkpoint. } }
            listen:
              to:
                one:
                  with: { type: spalla.device.checkpoint, subject: '${ IN($settings.checkpoints[]?) }' }
              read: envelope
            timeout: { after: { minutes: 15 } }
            output: { as: '{ reached: .[0].subject }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - askIfWell:
              try:
                - ask:
                    call: human.approval
                    timeout: { after: { minutes: 3 } }
                    with:
                      to: ${ $context.guard }
                      question: ${ "No checkpoint for 15 minutes, the last one was " + $context.last + ". Are you OK?" }
                      choices: [ a checkpoint does not work, I need more time, I need help ]
              catch:
                errors:
                  with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
                do:
                  - noAnswer:
                      set: { choice: I need help }
      export: { as: 'if .reached == null then $context else $context + { last: .reached, missing: ($context.missing - [.reached]) } end' }
  - next:
      switch:
        - help: { when: .choice == "I need help", then: sendHelp }
        - broken: { when: .choice == "a checkpoint does not work", then: repairCheckpoint }
        - complete: { when: ($context.missing | length) == 0, then: complete }
        - goOn: { then: checkpoint }
  - complete:
      metadata: { spalla/milestone: Tour complete }
      set: { outcome: complete }
      then: end
  - repairCheckpoint:
      metadata: { spalla/milestone: { title: Repair, optional: true } }
      call: human.task
      with:
        to: ${ "role:" + $settings.facility_staff }
        title: '${ "A checkpoint of the guard tour does not work. Not reached: " + ($context.missing | join(", ")) }'
      output: { as: '{ outcome: "incomplete" }' }
      then: end
  - sendHelp:
      fork:
        branches:
          - informOperators:
              try:
                - send:
                    call: notify.send
                    with:
                      to: ${ "role:" + $settings.operators }
                      template: guard-needs-help
                      data: '${ { guard: $context.guard, last: $context.last, text: ($context.guard + " needs help or does not answer. Last checkpoint: " + $context.last) } }'
              catch:
                do:
                  - noteNotSent:
                      call: audit.note
                      with: { subject: '${ $context.guard }', text: the operators could not be notified that a guard needs help }
          - look:
              metadata: { spalla/milestone: { title: Search for the guard, optional: true } }
              call: human.task
              with:
                to: ${ "role:" + $settings.guards }
                title: ${ "Find " + $context.guard + ", who needs help or does not answer. The last checkpoint was " + $context.last }
                checklist: [ do not go alone, emergency call made if necessary ]
      output: { as: '{ outcome: "help was sent" }' }
output:
  as: '{ guard: $context.guard, outcome: .outcome, missing: $context.missing }'
