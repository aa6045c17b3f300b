# What the company needs for its stories: the ready process for lorries with its ERP system, and the register of `repair.yaml`.
# ADDRESS is replaced.
kind: connector
name: demo-erp
version: 1
title: ERP system of the demo
parameters: { url: { title: Address } }
base: '{url}/erp'
check: { path: /status }
operations:
  readOrder:
    title: Reads a purchase order
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string } } }
    request: { path: /orders, query: '{ reference: .id }' }
    response: '.[0] | { id: .reference, supplierName, openKg }'
  postReceipt:
    title: Posts a goods receipt
    with:
      type: object
      required: [ order, reference, netKg ]
      additionalProperties: false
      properties: { order: { type: string }, reference: { type: string }, netKg: { type: number } }
    request: { method: POST, path: /receipts, body: '{ order, netKg, reference: $call.key }' }
    idempotency: { lookup: { request: { path: /receipts, query: '{ reference: $call.key }' }, found: '.[0]' } }
    response: '{ id: "GR-\(5000 + .id)" }'
---
{ kind: connection, name: erp, title: ERP system, connector: demo-erp, parameters: { url: ADDRESS } }
---
{ kind: pool, name: plant-docks, site: plant, units: [ { name: D1 }, { name: D2 }, { name: D3 } ] }
---
{ kind: role, name: stores, title: Stores, allows: [ view, start, approve ] }
---
kind: settings
flow: spalla/lorry
site: plant
values:
  camera: plant/goods-camera
  entry_barrier: plant/goods-barrier-in
  exit_barrier: plant/goods-barrier-out
  scale: plant/weighbridge
  docks: plant-docks
  erp: erp
  tickets: tickets
  stores_staff: stores
  managers: facility-manager
---
{ kind: role, name: workshop, title: Workshop, allows: [ view, start, approve, flows ] }
---
{ kind: person, id: paula@example.com, name: Paula Process, roles: [ workshop ], contact: { email: paula@example.com } }
---
kind: register
name: repair
title: Repairs
owner: workshop
key: serial
form: [ serial, instrument, customer ]
target: { within: P14D }
fields:
  - { name: serial, title: Serial number, required: true }
  - { name: instrument, title: Instrument, type: choice, choices: [ Microscope, Binoculars, Camera lens ] }
  - { name: customer, title: Customer }
