# A machine vibrates too much for ten minutes: a ticket is opened, an engineer repairs the machine, the sensor must confirm the repair, and the
# ticket is closed. Its fields are in the register `maintenance`.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: maintenance
  version: '3.0.0'
  title: Maintenance, from the sensor to the closed ticket
  summary: A machine that vibrates too much is repaired, and its sensor must confirm the repair.
  metadata:
    spalla/scope: site
    spalla/register: maintenance
    spalla/singleton: ${ .machine }
    spalla/settings:
      required: [ limit, repaired, engineers, stores_staff, managers ]
      properties:
        limit: { order: 1, type: number, minimum: 0, default: 7.1, title: 'Vibration that needs a repair, in mm/s' }
        repaired: { order: 2, type: number, minimum: 0, default: 4.5, title: 'Vibration that confirms a repair, in mm/s' }
        sensors:
          { order: 3, type: array, uniqueItems: true, items: { format: device }, title: Sensors,
            description: 'Without a choice, all sensors are watched.' }
        tickets: { order: 4, format: connection, default: tickets, title: Ticketing system, description: The flow also works without it. }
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
input:
  from: '.[0] | { machine: (.source | split("/") | .[2] + "/" + .[4]), vibration: .data.value }'
do:
  # The repair does not wait for the ticketing system.
  - openTicket:
      if: $settings.tickets != null
      try:
        - create:
            call: tickets.create
            timeout: { after: PT1M }
            with: { title: '${ "\($entry.machine) vibrates too much: \($entry.vibration) mm/s" }' }
        - keepTicket: { call: entry.save-values, with: { values: { ticket: '${ .id }' } }, output: { as: $input } }
      catch:
        do:
          - notOpened: { call: entry.save-values, with: { values: { ticketFailure: '${ $error.title + ": " + $error.detail }' } } }
  # The sensor cannot end this task: a machine that is switched off does not vibrate either.
  - repair:
      metadata: { spalla/milestone: { title: Waits for the repair, target: P1D } }
      call: human.task
      with:
        to: ${ "duty:" + $settings.engineers }
        title: ${ "Vibration of \($entry.vibration) mm/s at \($entry.machine). Check the machine." }
        show: [ ticket, ticketFailure ]
        checks: [ switched off and locked against restart, bearings and fixing checked, lock removed and machine running ]
        continueIfNotOk: true
        ask: [ result, part ]
        due: PT4H
        escalate: [ '${ "role:" + $settings.managers }' ]
  - orderPart:
      if: $entry.result == "needs a part"
      metadata: { spalla/milestone: { title: Waits for a part, optional: true } }
      call: human.task
      with: { to: '${ "role:" + $settings.stores_staff }', title: '${ "Order the part for \($entry.machine), and confirm when it is here." }', show: [ part ] }
      then: repair
  - testRun: { metadata: { spalla/milestone: Test run }, wait: PT30M }
  - measure:
      try:
        - read: { call: device.read, with: { target: '${ $entry.machine }', property: vibration, maxAge: PT15M } }
        - keepReading: { call: entry.save-values, with: { values: { afterwards: '${ .value }' } }, output: { as: $input } }
      catch:
        do:
          - noReading: { call: entry.save-values, with: { values: { afterwards: null } } }
  - works:
      switch:
        - confirmed: { when: $entry.afterwards != null and $entry.afterwards < $settings.repaired, then: closeTicket }
  - askManager:
      metadata: { spalla/milestone: { title: Waits for a decision, target: P1D, optional: true } }
      call: human.approval
      with:
        to: ${ "role:" + $settings.managers }
        question: ${ "\($entry.machine) still vibrates too much, or its sensor is silent. What now?" }
        show: [ vibration, afterwards ]
        choices: [ take it out of service, try again ]
  - decide:
      switch:
        - again: { when: .choice == "try again", then: repair }
  - outOfService: { call: entry.save-values, with: { values: { outcome: out of service } }, then: end }
  # The entry must end: while it is open, the machine gets no other.
  - closeTicket:
      if: $entry.ticket != null
      try:
        - close: { call: tickets.close, timeout: { after: PT10M }, with: { id: '${ $entry.ticket }' } }
      catch:
        do:
          - notClosed: { call: entry.save-values, with: { values: { ticketFailure: '${ $error.title + ": " + $error.detail }' } } }
          - askToClose:
              call: notify.send
              with:
                to: ${ "role:" + $settings.engineers }
                template: close-ticket
                data: { text: '${ "Close the ticket \($entry.ticket) by hand. \($entry.machine) is repaired." }' }
  - repaired: { call: entry.save-values, with: { values: { outcome: repaired } } }
output:
  as: '$entry | { machine, outcome, ticket }'
