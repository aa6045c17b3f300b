# An announced delivery: the lorry is recognised by its number plate, gets a dock, is unloaded and leaves. `from` and `until` are the booked
# time, as RFC 3339 times. The flow `vehicle-exit` lets it out. For deliveries without an announcement, use `goods-gate`; do not run both flows
# at the same gate.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: delivery
  version: '2.2.0'
  title: Announced delivery
  summary: An announced lorry is recognised at the gate, gets a dock, and is unloaded.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .delivery }
    spalla/singleton: ${ .delivery }
    spalla/input: { delivery: number }
    spalla/settings:
      required: [ camera, entry_barrier, docks, stores_staff, guards, managers ]
      properties:
        camera: { order: 1, format: device, title: Camera for number plates at the gate }
        entry_barrier: { order: 2, format: door, title: Barrier at the entrance }
        docks: { order: 3, format: pool, title: Pool of the docks }
        stores_staff: { order: 4, format: role, default: reception, title: Role of the staff of the stores }
        guards: { order: 5, format: role, default: guard, title: Role of the guards }
        managers: { order: 6, format: role, default: operator, title: Role of the managers }
input:
  schema:
    document:
      type: object
      required: [ delivery, supplier, plate, driver, from, until ]
      properties:
        site: { type: string, minLength: 1, title: Building }
        delivery: { type: string, minLength: 1, title: Number }
        supplier: { type: string, minLength: 1, title: Supplier }
        plate: { type: string, minLength: 1, title: Number plate }
        driver: { type: string, minLength: 1, title: Mobile phone of the driver }
        from: { type: string, format: date-time, title: From }
        until: { type: string, format: date-time, title: Until }
do:
  - remember:
      set: ${ . }
      export: { as: . }
  # The gate opens no earlier than an hour before the booked time.
  - untilDue:
      if: ${ ($context.from | fromdate) - 3600 > $workflow.startedAt.epoch.seconds }
      wait: ${ "PT" + ([0, (($context.from | fromdate) - 3600 - $task.startedAt.epoch.seconds)] | max | floor | tostring) + "S" }
  - arrival:
      metadata: { spalla/milestone: { title: Arrival, next: The lorry is expected at the gate. } }
      fork:
        compete: true
        branches:
          - seen:
              listen:
                to:
                  one:
                    with: { type: spalla.device.plate-seen, subject: '${ $settings.camera }', time: '${ . >= $task.startedAt.iso8601 }' }
                    correlate: { plate: { from: .data.plate, expect: $context.plate } }
              output: { as: '{ choice: "it is here" }' }
          - notSeen:
              do:
                - untilEnd:
                    wait: ${ "PT" + ([1, (($context.until | fromdate) - $task.startedAt.epoch.seconds)] | max | floor | tostring) + "S" }
                # The lorry is late, or has another number plate, or the camera does not work.
                - askStores:
                    try:
                      - ask:
                          call: human.approval
                          timeout: { after: { hours: 12 } }
                          with:
                            to: ${ "role:" + $settings.stores_staff }
                            question: ${ "The delivery of " + $context.supplier + " with " + $context.plate + " was not seen at the gate. Where is it?" }
                            choices: [ it is here, it does not come ]
                    catch:
                      errors:
                        with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
                      do:
                        - noAnswer:
                            set: { choice: it does not come }
  - route:
      switch:
        - here: { when: .choice == "it is here", then: findDock }
        - notComing: { then: notDelivered }
  - notDelivered:
      set: { outcome: not delivered }
      then: end

  - findDock:
      try:
        - allocate:
            metadata: { spalla/milestone: Dock }
            call: resource.allocate
            timeout: { after: { minutes: 45 } }
            with: { pool: '${ $settings.docks }', queue: fifo }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - allFull:
              try:
                - letItWait:
                    call: human.approval
                    timeout: { after: { minutes: 15 } }
                    with:
                      to: ${ "role:" + $settings.stores_staff }
                      question: ${ "All docks are in use, and " + $context.plate + " has waited for 45 minutes. Let it wait?" }
                      choices: [ send it away, wait ]
              catch:
                errors:
                  with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
                do:
                  - noAnswerYet:
                      set: { choice: wait }
      export: { as: '$context + { dock: .unit }' }
  - dockOrNot:
      switch:
        - dock: { when: $context.dock != null, then: openIn }
        - wait: { when: .choice == "wait", then: findDock }
        - sendAway: { then: sentAway }
  - sentAway:
      set: { outcome: sent away }
      then: informDriver

  # An opening is never repeated: after a failure, a guard looks and opens by hand.
  - openIn:
      try:
        - raise:
            metadata: { spalla/milestone: Barrier }
            call: device.command
            with: { target: '${ $settings.entry_barrier }', command: open, ack: { within: PT5S } }
            output: { as: '{ opened: true }' }
      catch:
        as: problem
        do:
          - why:
              switch:
                # A policy, such as no deliveries at night.
                - denied: { when: '$problem.type | endswith("/authorization")', then: notNow }
                - broken: { then: askGuard }
          - notNow:
              set: { opened: false }
              then: exit
          - askGuard:
              call: human.task
              with:
                to: ${ "role:" + $settings.guards }
                title: ${ "The barrier at the goods gate does not open for " + $context.plate + ". Open it by hand." }
              output: { as: '{ opened: true }' }
  - admitted:
      switch:
        - in: { when: .opened, then: unload }
        - denied: { then: denied }
  - denied:
      call: resource.release
      with: { pool: '${ $settings.docks }' }
      output: { as: '{ outcome: "not allowed now" }' }
      then: informDriver

  - unload:
      try:
        - unloadAtDock:
            metadata: { spalla/milestone: { title: Unloading, expect: { outcome: accepted } } }
            call: human.task
            timeout: { after: { hours: 4 } }
            with:
              to: ${ "role:" + $settings.stores_staff }
              title: ${ "Unload " + $context.plate + " of " + $context.supplier + " at dock " + $context.dock }
              checklist: [ seal intact, quantity counted, temperature correct ]
              form:
                type: object
                required: [ accepted ]
                properties:
                  accepted: { type: boolean, title: The goods are accepted }
                  remark: { type: string, maxLength: 500 }
            output: { as: '{ outcome: (if .answers.accepted then "accepted" else "goods refused" end), remark: .answers.remark }' }
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - askManager:
              call: human.task
              with:
                to: ${ "role:" + $settings.managers }
                title: ${ $context.plate + " has been at dock " + $context.dock + " for four hours. Find out why, and let it leave." }
              output: { as: '{ outcome: "not unloaded" }' }
      export: { as: '$context + .' }
  - freeDock:
      call: resource.release
      with: { pool: '${ $settings.docks }' }
  - record:
      try:
        - append:
            metadata: { spalla/milestone: Entry in the workbook }
            call: sheet.appendRow
            with:
              workbook: deliveries
              values: '${ { delivery: $context.delivery, supplier: $context.supplier, plate: $context.plate, outcome: $context.outcome, remark: $context.remark } }'
      catch:
        do:
          - noteMissingRow:
              call: audit.note
              with: { subject: '${ $context.delivery }', text: the row in the workbook `deliveries` is missing, data: '${ { outcome: $context.outcome } }' }
      then: end

  - informDriver:
      try:
        - send:
            call: notify.send
            with:
              to: ${ $context.driver }
              template: delivery-turned-away
              data: '${ { delivery: $context.delivery, reason: $input.outcome, text: ("Please do not wait at the gate (" + $input.outcome + "), and arrange another time.") } }'
      catch:
        do:
          - tellAtGate:
              call: human.task
              with:
                to: ${ "role:" + $settings.guards }
                title: ${ "Tell the driver of " + $context.plate + " to come back another time." }
      output: { as: '{ outcome: $input.outcome }' }
output:
  as: '{ delivery: $context.delivery, outcome: ($context.outcome // .outcome) }'
