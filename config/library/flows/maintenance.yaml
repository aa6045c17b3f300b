# A machine vibrates too much for ten minutes: a ticket is opened, an engineer repairs the machine, the sensor must confirm the repair, and the
# ticket is closed. After three repairs without success, or if no one takes the work, a manager decides.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: maintenance
  version: '2.1.0'
  title: Maintenance, from the sensor to the closed ticket
  summary: A machine that vibrates too much is repaired, and its sensor must confirm the repair.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .[0].source }
    spalla/singleton: ${ .[0].source }
    spalla/settings:
      required: [ limit, repaired, engineers, stores_staff, managers ]
      properties:
        limit: { order: 1, type: number, minimum: 0, default: 7.1, title: 'Vibration that needs a repair, in mm/s' }
        repaired: { order: 2, type: number, minimum: 0, default: 4.5, title: 'Vibration that confirms a repair, in mm/s' }
        sensors:
          { order: 3, type: array, uniqueItems: true, items: { format: device }, title: Sensors,
            description: 'Without a choice, all sensors are watched.' }
        tickets:
          { order: 4, format: connection, default: tickets, title: Ticketing system,
            description: The flow also works without it. }
        engineers: { order: 5, format: role, default: engineer, title: Role of the engineers }
        stores_staff: { order: 6, format: role, default: reception, title: Role of the staff of the stores }
        managers: { order: 7, format: role, default: operator, title: Role of the managers }
schedule:
  on:
    one:
      with:
        type: spalla.changed.vibration
        subject: '${ ($settings.sensors // []) as $chosen | $chosen == [] or IN($chosen[]) }'
        data: '${ .value > $settings.limit }'
        lasted: PT10M
do:
  - remember:
      set: '${ { source: $workflow.input[0].source, machine: $workflow.input[0].data.device, value: $workflow.input[0].data.value, repairs: 0 } }'
      export: { as: . }
  - openTicket:
      try:
        - create:
            metadata: { spalla/milestone: Ticket }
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
            metadata: { spalla/milestone: { title: Repair, expect: { result: repaired } } }
            call: human.task
            timeout: { after: { hours: 4 } }
            with:
              to: ${ "role:" + $settings.engineers }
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
      metadata: { spalla/milestone: { title: Spare part, optional: true } }
      call: human.task
      with:
        to: ${ "role:" + $settings.stores_staff }
        title: ${ "Order the part for " + $context.machine + ", and confirm when it is here." }
      then: repair
  - confirm:
      try:
        - quiet:
            metadata: { spalla/milestone: Confirmation by the sensor }
            listen:
              to:
                one:
                  with: { type: spalla.changed.vibration, data: '${ .value < $settings.repaired }', lasted: PT30M }
                  correlate: { device: { from: .source, expect: $context.source } }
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
      metadata: { spalla/milestone: End of the ticket }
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
                to: ${ "role:" + $settings.engineers }
                title: ${ "Close the ticket " + $context.ticket + " by hand. " + $context.machine + " is repaired." }
  - repaired:
      set: { outcome: repaired }
      then: end
  - askManager:
      call: human.approval
      with:
        to: ${ "role:" + $settings.managers }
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
