# A machine vibrates too much for ten minutes: a ticket is opened, an engineer repairs the machine, the sensor must confirm the repair, and the
# ticket is closed. After three repairs without success, or if no one takes the work, a manager decides. To use other limits, change `7.1` and
# `4.5` (mm/s). Without a ticketing system, remove the tasks `openTicket` and `closeTicket`.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: maintenance
  version: '1.0.0'
  title: Maintenance, from the sensor to the closed ticket
  metadata:
    spalla/business-key: ${ .[0].source }
    spalla/singleton: ${ .[0].source }
schedule:
  on:
    one:
      with: { type: spalla.changed.vibration, data: '${ .value > 7.1 }', lasted: PT10M }
do:
  - remember:
      set: '${ { source: $workflow.input[0].source, machine: $workflow.input[0].data.device, value: $workflow.input[0].data.value, repairs: 0 } }'
      export: { as: . }
  - openTicket:
      try:
        - create:
            call: tickets.create
            timeout: { after: { minutes: 1 } }
            with: { title: '${ $context.machine + " vibrates too much: " + ($context.value | tostring) + " mm/s" }' }
            output: { as: '{ ticket: .id }' }
      catch:
        do:
          # The repair does not wait for the ticketing system.
          - noTicket:
              set: { ticket: null }
      export: { as: '$context + .' }
  # The sensor cannot end this task: a machine that is switched off does not vibrate either.
  - repair:
      try:
        - askEngineer:
            call: human.task
            timeout: { after: { hours: 4 } }
            with:
              to: 'role:engineer'
              title: '${ "Vibration of " + ($context.value | tostring) + " mm/s at " + $context.machine + ". Check the machine." }'
              checklist: [ switched off and locked against restart, bearings and fixing checked, lock removed and machine running ]
              form: { type: object, required: [ result ], properties: { result: { type: string, enum: [ repaired, needs a part ] } } }
            output: { as: '{ result: .answers.result }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - noAnswer:
              set: { result: no answer }
  - route:
      switch:
        - repaired: { when: .result == "repaired", then: confirm }
        - part: { when: .result == "needs a part", then: orderPart }
        - noAnswer: { then: askManager }
  - orderPart:
      call: human.task
      with:
        to: 'role:stores'
        title: ${ "Order the part for " + $context.machine + ", and confirm when it is here." }
      then: repair
  - confirm:
      try:
        - quiet:
            listen:
              to:
                one:
                  with: { type: spalla.changed.vibration, source: '${ $context.source }', data: '${ .value < 4.5 }', lasted: PT30M }
            timeout: { after: { hours: 2 } }
            output: { as: '{ confirmed: true }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          # Also if the sensor is silent.
          - notConfirmed:
              set: { confirmed: false }
      export: { as: '$context + { repairs: ($context.repairs + 1) }' }
  - works:
      switch:
        - works: { when: .confirmed, then: closeTicket }
        - again: { when: $context.repairs < 3, then: repair }
        - givesUp: { then: askManager }
  - closeTicket:
      if: $context.ticket != null
      try:
        - close:
            call: tickets.close
            timeout: { after: { hours: 12 } }
            with: { id: '${ $context.ticket }' }
      catch:
        do:
          - closeByHand:
              call: human.task
              with:
                to: 'role:engineer'
                title: ${ "Close the ticket " + $context.ticket + " by hand. " + $context.machine + " is repaired." }
  - repaired:
      set: { outcome: repaired }
      then: end
  - askManager:
      call: human.approval
      with:
        to: 'role:facility-manager'
        question: '${ $context.machine + " still vibrates too much, or no engineer has answered. Repairs so far: " + ($context.repairs | tostring) + ". What now?" }'
        choices: [ take it out of service, try again ]
  - decide:
      switch:
        - again: { when: .choice == "try again", then: tryAgain }
        - outOfService: { then: outOfService }
  - tryAgain:
      set: { repairs: 0 }
      export: { as: '$context + .' }
      then: repair
  - outOfService:
      set: { outcome: out of service }
output:
  as: '{ machine: $context.machine, outcome: .outcome, ticket: $context.ticket }'
