# The tour of a guard at night: each checkpoint must report within 15 minutes after the previous one. Otherwise the guard is asked, and without
# an answer within three minutes, somebody looks for them.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: guard-tour
  version: '1.0.0'
  title: Guard tour
  metadata:
    spalla/time-zone: hq
    spalla/singleton: '"tour"'
    # A tag from an earlier tour does not count.
    spalla/event-ttl: PT0S
schedule:
  cron: '0 22 * * *'
do:
  - plan:
      # Adapt this to your checkpoints.
      set: { missing: [ hq/checkpoint-gate, hq/checkpoint-roof, hq/checkpoint-cellar ], last: the start }
      export: { as: . }
  - start:
      try:
        - askGuards:
            call: human.task
            timeout: { after: { minutes: 20 } }
            with:
              to: 'role:guard'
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
        to: 'role:facility-manager'
        title: No guard has started the tour. Find out whether the guards are OK, and send a replacement.
      output: { as: '{ outcome: "not started" }' }
      then: end

  - checkpoint:
      try:
        - tag:
            listen:
              to:
                one:
                  with: { type: spalla.device.checkpoint, source: '${ test("^/sites/hq/devices/checkpoint-") }' }
              read: envelope
            timeout: { after: { minutes: 15 } }
            output: { as: '{ reached: (.[0].source | split("/") | .[2] + "/" + .[4]) }' }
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
      set: { outcome: complete }
      then: end
  - repairCheckpoint:
      call: human.task
      with:
        to: 'role:facility'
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
                      to: 'role:operator'
                      template: guard-needs-help
                      data: '${ { guard: $context.guard, last: $context.last, text: ($context.guard + " needs help or does not answer. Last checkpoint: " + $context.last) } }'
              catch:
                do:
                  - noteNotSent:
                      call: audit.note
                      with: { subject: '${ $context.guard }', text: the operators could not be notified that a guard needs help }
          - look:
              call: human.task
              with:
                to: 'role:guard'
                title: ${ "Find " + $context.guard + ", who needs help or does not answer. The last checkpoint was " + $context.last }
                checklist: [ do not go alone, emergency call made if necessary ]
      output: { as: '{ outcome: "help was sent" }' }
output:
  as: '{ guard: $context.guard, outcome: .outcome, missing: $context.missing }'
