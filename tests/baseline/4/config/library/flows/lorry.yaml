# A lorry from the gate to the goods receipt. Its fields are in the register `lorry`. What stops here is the work of that register's owner.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: lorry
  version: '1.0.0'
  title: Lorry
  summary: A lorry is recognised at the gate, weighed, checked and unloaded, and its goods are booked.
  tags: { replaces: spalla/delivery spalla/goods-gate }
  metadata:
    spalla/scope: site
    spalla/register: lorry
    spalla/settings:
      required: [ camera, entry_barrier, exit_barrier, scale, docks, erp, guards, stores_staff, managers, site_rules ]
      properties:
        camera: { order: 1, format: device, title: Camera for number plates at the gate }
        entry_barrier: { order: 2, format: door, title: Barrier at the entrance }
        exit_barrier: { order: 3, format: door, title: Barrier after the weighbridge }
        scale: { order: 4, format: device, title: Weighbridge }
        docks: { order: 5, format: pool, title: Pool of the docks }
        slots: { order: 6, format: pool, title: Pool of the slots at the gate, description: 'Without it, any number of lorries can have the same slot.' }
        erp: { order: 7, format: connection, title: ERP system }
        tickets: { order: 8, format: connection, title: Ticketing system, description: It gets a ticket if the weight is more than 2 % off. }
        guards: { order: 9, format: role, default: guard, title: Role of the guards }
        stores_staff: { order: 10, format: role, default: reception, title: Role of the staff of the stores }
        managers: { order: 11, format: role, default: operator, title: Role of the managers }
        site_rules: { order: 12, type: string, default: 'I keep to walking pace, and wear a safety vest.', title: Site rules that the driver signs }
do:
  - book: { if: $settings.slots and $entry.slot, call: resource.allocate, with: { pool: '${ $settings.slots }', period: '${ $entry.slot }' }, metadata: { spalla/milestone: Expected } }
  - expected:
      metadata: { spalla/milestone: { title: Expected, target: slot } }
      call: entry.wait-for-arrival
      with: { device: '${ $settings.camera }', when: plate-seen, match: plate, during: slot, otherwise: '${ "role:" + $settings.guards }' }
  - announce: { if: $entry.order == null, call: human.task, with: { to: '${ "role:" + $settings.guards }', title: Ask the driver for the order, ask: [ order, driver, phone ] }, metadata: &gate { spalla/milestone: { title: At the gate, target: PT15M } } }
  - order: { call: erp.readOrder, with: { id: '${ $entry.order }' }, metadata: *gate }
  - keepOrder: { call: entry.save-values, with: { values: { supplier: '${ .supplierName }', ordered: '${ .openKg }' } } }
  - notOpen: { if: $entry.ordered == null, call: human.approval, with: { to: '${ "role:" + $settings.managers }', question: The order has no open weight. Let the lorry in?, show: [ order, supplier ] } }
  - sentAway: { if: (.choice // "") == "reject", set: { outcome: refused }, then: end }
  - rules:
      call: human.task
      with: { to: '${ if $entry.phone then "link:" + $entry.phone else "role:" + $settings.guards end }', title: '${ $settings.site_rules }', ask: [ signed ], due: PT10M, escalate: [ '${ "role:" + $settings.guards }' ] }
  - gateIn: { call: device.command, with: { target: '${ $settings.entry_barrier }', command: open } }
  - onRollCall: { call: visit.update, with: { state: inside, visitor: { name: '${ $entry.driver // $entry.plate }', company: '${ $entry.supplier }', phone: '${ $entry.phone }' } } }
  - weighIn: { call: entry.wait-for-measurement, with: { device: '${ $settings.scale }', when: weight-stable, value: kg, above: 500, match: plate, save: gross, otherwise: '${ "role:" + $settings.guards }' }, metadata: { spalla/milestone: { title: Weighing in, target: PT10M } } }
  - dock: { if: $entry.dock == null, call: resource.allocate, with: { pool: '${ $settings.docks }', queue: fifo }, metadata: { spalla/milestone: { title: Waits for a dock, target: PT20M } } }
  - keepDock: { call: entry.save-values, with: { values: { dock: '${ .unit // $entry.dock }' } } }
  - callDriver: { if: $entry.phone, try: [ send: { call: notify.send, with: { to: '${ $entry.phone }', template: dock, data: { text: '${ "Please drive to dock " + $entry.dock }' } } } ], catch: { do: [ noteNotSent: { call: audit.note, with: { subject: '${ $workflow.id }', text: the driver got no message about the dock } } ] } }
  - unload:
      metadata: { spalla/milestone: { title: Unloading, target: PT45M } }
      call: human.task
      with: { to: '${ "duty:" + $settings.stores_staff }', title: Check and unload the lorry, show: [ plate, dock, supplier, order ], checks: [ Seal intact, No pests ], continueIfNotOk: true, ask: [ seal ], due: PT45M, escalate: [ '${ "role:" + $settings.managers }' ] }
  - keepFindings: { call: entry.save-values, with: { values: { findings: '${ .notOk | join(", ") }' } } }
  - decide: { if: $entry.findings, call: human.approval, with: { to: '${ "role:" + $settings.managers }', question: A check has failed. Accept the goods?, show: [ plate, findings, seal ] }, export: { as: '{ accepted: (.choice == "approve") }' }, metadata: { spalla/milestone: { title: Waits for a decision, optional: true } } }
  - freeDock: { call: resource.release, with: { pool: '${ $settings.docks }' } }
  - weighOut: { call: entry.wait-for-measurement, with: { device: '${ $settings.scale }', when: weight-stable, value: kg, above: 500, match: plate, save: tare, otherwise: '${ "role:" + $settings.guards }' }, metadata: { spalla/milestone: { title: Weighing out, target: PT15M } } }
  - gateOut: { call: device.command, with: { target: '${ $settings.exit_barrier }', command: open } }
  - offRollCall: { call: visit.update, with: { state: gone } }
  - receipt: { if: $entry.findings == null or $context.accepted, call: erp.postReceipt, with: { order: '${ $entry.order }', reference: '${ $workflow.id }', netKg: '${ $entry.net }' }, metadata: { spalla/milestone: { title: Goods receipt, target: PT10M } }, export: { as: '{ receipt: .id }' } }
  - keepReceipt: { call: entry.save-values, with: { values: { receipt: '${ $context.receipt }' } } }
  - ticket: { if: $settings.tickets and $entry.receipt and ($entry.deviation // 0 | fabs) > 2, call: tickets.create, with: { title: '${ "The weight of \($entry.plate) is \($entry.deviation) % off the order \($entry.order)" }' } }
