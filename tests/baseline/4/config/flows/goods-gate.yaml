# A delivery at the goods gate: the camera reads the number plate, the flow looks up the order, reserves a dock, opens the barrier,
# weighs the vehicle before and after unloading, and books the goods receipt. If the ERP system is unavailable, the flow uses the workbook
# `expected-deliveries` with the columns plate, number and expectedKg. If there is no order, the staff of the stores decide.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: goods-gate
  version: '2.2.0'
  title: Delivery vehicle at the goods gate
  summary: A lorry without an announcement is looked up, weighed and unloaded, and its goods are booked.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .[0].data.plate }
    spalla/singleton: ${ .[0].data.plate }
    spalla/settings:
      required: [ camera, entry_barrier, exit_barrier, scale, docks, stores_staff ]
      properties:
        camera: { order: 1, format: device, title: Camera for number plates at the gate }
        entry_barrier: { order: 2, format: door, title: Barrier at the entrance }
        exit_barrier: { order: 3, format: door, title: Barrier at the exit }
        scale: { order: 4, format: device, title: Weighbridge }
        docks: { order: 5, format: pool, title: Pool of the docks }
        erp_url:
          { order: 6, format: uri, title: Address of the ERP system,
            description: 'It has /purchase-orders and /goods-receipts, and gets the secret erpToken. Without it, the flow uses workbooks.' }
        fleet_url:
          { order: 7, format: uri, title: Address of the fleet system,
            description: It has /vehicles/PLATE. The flow also works without it. }
        stores_staff: { order: 8, format: role, default: reception, title: Role of the staff of the stores }
schedule:
  on:
    one:
      with:
        type: spalla.device.plate-seen
        subject: ${ $settings.camera }
timeout: { after: { hours: 12 } }
use:
  secrets: [ erpToken ]
  authentications:
    erp:
      bearer: { use: erpToken }
  errors:
    turnedAway:
      type: https://spalla.dev/errors/turned-away
      status: 403
      title: Vehicle turned away
do:
  - start:
      set: '${ { plate: $workflow.input[0].data.plate } }'
      export: { as: . }
  - lookUp:
      metadata: { spalla/milestone: Purchase order }
      fork:
        branches:
          - fleet:
              try:
                - askFleet:
                    call: http
                    timeout: { after: { seconds: 10 } }
                    with:
                      method: get
                      endpoint: ${ $settings.fleet_url + "/vehicles/" + ($context.plate | @uri) }
              catch:
                do:
                  - noFleetSystem:
                      set: { known: false }
          - order:
              try:
                - askErp:
                    call: http
                    timeout: { after: { seconds: 10 } }
                    with:
                      method: get
                      endpoint:
                        uri: ${ $settings.erp_url + "/purchase-orders" }
                        authentication: { use: erp }
                      query:
                        plate: ${ $context.plate }
                        status: open
              catch:
                do:
                  - sheetFallback:
                      call: sheet.findRow:1.0.0@default
                      with:
                        workbook: expected-deliveries
                        where: '${ { plate: $context.plate } }'
                        columns: [ number, expectedKg ]
      output:
        as: '{ vehicle: .[0], po: (.[1] | if type == "array" then .[0] else . end) }'
      export:
        as: '$context + .'
  - route:
      switch:
        - known: { when: .po != null, then: reserveDock }
        - unknown: { then: askStores }
  - askStores:
      metadata: { spalla/milestone: { title: Approval, optional: true } }
      call: human.approval:1.0.0@default
      timeout: { after: { minutes: 15 } }
      with:
        to: ${ "role:" + $settings.stores_staff }
        question: ${ "No open purchase order for " + $context.plate + ". Admit?" }
        choices: [ approve, reject ]
  - stopIfRejected:
      if: .choice != "approve"
      raise: { error: turnedAway }
  - reserveDock:
      metadata: { spalla/milestone: Dock }
      call: resource.allocate:1.0.0@default
      timeout: { after: { minutes: 30 } }
      with:
        pool: ${ $settings.docks }
        holder: ${ $workflow.id }
        queue: fifo
      export:
        as: '$context + { dock: .unit }'
  - handle:
      try:
        - openIn:
            metadata: { spalla/milestone: Barrier }
            call: device.command:1.0.0@default
            with: { target: '${ $settings.entry_barrier }', command: open, ack: { within: PT5S } }
        - weighIn:
            listen:
              to:
                one:
                  with:
                    type: spalla.device.weight-stable
                    subject: ${ $settings.scale }
                  correlate:
                    plate: { from: .data.plate, expect: $context.plate }
            timeout: { after: { minutes: 30 } }
            output: { as: '.[0].kg' }
            export: { as: '$context + { grossKg: . }' }
        - unload:
            metadata: { spalla/milestone: Unloading }
            call: human.task:1.0.0@default
            timeout: { after: { hours: 4 } }
            with:
              to: ${ "role:" + $settings.stores_staff }
              title: ${ "Unload " + $context.plate + " at dock " + $context.dock }
              checklist: [ seal intact, quantity counted, goods receipt signed ]
        - weighOut:
            listen:
              to:
                one:
                  with:
                    type: spalla.device.weight-stable
                    subject: ${ $settings.scale }
                    # Not a second reading of the full lorry.
                    time: ${ . >= $task.startedAt.iso8601 }
                  correlate:
                    plate: { from: .data.plate, expect: $context.plate }
            timeout: { after: { hours: 2 } }
            output: { as: '.[0].kg' }
            export: { as: '$context + { tareKg: ., netKg: ($context.grossKg - .) }' }
        - tolerance:
            if: ($context.po.expectedKg != null) and ((($context.netKg - $context.po.expectedKg) | fabs) > (0.02 * $context.po.expectedKg))
            call: human.task:1.0.0@default
            timeout: { after: { hours: 1 } }
            with:
              to: ${ "role:" + $settings.stores_staff }
              title: ${ "The weight of " + $context.plate + " differs from the order by more than 2 percent" }
        - goodsReceipt:
            metadata: { spalla/milestone: Goods receipt }
            try:
              - book:
                  call: http
                  timeout: { after: { seconds: 10 } }
                  with:
                    method: post
                    endpoint: { uri: '${ $settings.erp_url + "/goods-receipts" }', authentication: { use: erp } }
                    headers:
                      idempotency-key: ${ $workflow.id + $task.reference }
                    body: '${ { po: $context.po.number, netKg: $context.netKg } }'
            catch:
              retry:
                when: $settings.erp_url != null
                delay: { seconds: 5 }
                backoff: { exponential: {} }
                limit: { attempt: { count: 3 } }
              do:
                - bookByHand:
                    call: sheet.appendRow:1.0.0@default
                    with:
                      workbook: goods-receipts
                      sheet: pending
                      values: '${ { plate: $context.plate, po: $context.po.number, netKg: $context.netKg } }'
        - openOut:
            metadata: { spalla/milestone: Exit }
            call: device.command:1.0.0@default
            with: { target: '${ $settings.exit_barrier }', command: open, ack: { within: PT5S } }
        - freeDock:
            call: resource.release:1.0.0@default
            with: { pool: '${ $settings.docks }', holder: '${ $workflow.id }' }
        - announce:
            emit:
              event:
                with:
                  type: spalla.delivery.closed
                  subject: ${ $context.plate }
                  data: '${ { plate: $context.plate, netKg: $context.netKg } }'
      catch:
        as: problem
        do:
          - freeDockOnProblem:
              call: resource.releaseAll:1.0.0@default
              with: { holder: '${ $workflow.id }' }
          - notifyStores:
              call: notify.send:1.0.0@default
              with:
                to: ${ "role:" + $settings.stores_staff }
                template: delivery-stuck
                data: '${ { plate: $context.plate, reason: $problem.title } }'
          - rethrow:
              raise:
                error:
                  type: https://spalla.dev/errors/delivery-failed
                  status: 500
                  title: ${ $problem.title }
output:
  as: '{ plate: $context.plate, netKg: $context.netKg }'
