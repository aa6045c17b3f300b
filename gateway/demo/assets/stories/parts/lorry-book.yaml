# Purchasing orders 24 tonnes, and the stores book the lorry. Needs `slot`, and `lorry`: {plate, driver, phone, order, supplier}.
do:
  - system: { path: /erp/orders, body: '${ { reference: .lorry.order, supplierName: .lorry.supplier, openKg: 24000 } }' }
  - request:
      at: plant
      as: sam@example.com
      path: /registers/lorry/entries
      body:
        site: plant
        key: ${ "\(.run)-\(.lorry.order)" }
        values: '${ (.lorry | { plate, driver, phone, order }) + { slot: { from: (.slot | todate), until: (.slot + 3600 | todate) } } }'
    save: booked
    until: true
  - set: { case: '${ .booked.data.id }' }
  - { request: { at: plant, path: '${ "/entries/" + .case }' }, save: entry, until: '${ .entry.data.stage == "Expected" }' }
