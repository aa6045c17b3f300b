# Tests of the flow `goods-gate`.
scenario: A delivery with a purchase order is weighed, unloaded, weighed again and booked
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - expect: { at: [ weighIn ], leases: { goods-docks: [ D1 ] }, deviceCommands: [ plant/goods-barrier-in open ] }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18000 } }
  - expect: { at: [ unload ] }
  - person: { who: sam@example.com, complete: {}, task: unload }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 8000 } }
expect:
  status: completed
  output: { plate: B-L 7, netKg: 10000 }
  deviceCommands: [ plant/goods-barrier-in open, plant/goods-barrier-out open ]
  called: [ { function: http, task: book, with: { method: post, body: { po: '4711', netKg: 10000 } } } ]
  emitted: [ { type: spalla.delivery.closed, subject: B-L 7 } ]
  released: true
---
scenario: 'The weight differs by more than 2 percent: the stores check it'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18000 } }
  - person: { who: sam@example.com, complete: {}, task: unload }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 7000 } }
  - expect: { at: [ tolerance ], workItems: [ { to: 'role:stores', kind: task } ] }
  - person: { who: sam@example.com, complete: {} }
expect:
  status: completed
  output: { netKg: 11000 }
  released: true
---
scenario: 'The ERP system is unavailable: the flow uses spreadsheets for the order and the receipt'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses: [ { function: sheet.findRow, response: { number: '4711', expectedKg: 10000 } } ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18000 } }
  - person: { who: sam@example.com, complete: {}, task: unload }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 8000 } }
  - wait: PT2M
expect:
  status: completed
  called: [ { function: sheet.appendRow, with: { workbook: goods-receipts, values: { netKg: 10000 } } } ]
  released: true
---
scenario: 'There is no order and the stores reject the delivery'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - expect: { at: [ askStores ] }
  - person: { who: sam@example.com, choose: reject }
expect:
  status: faulted
  error: turned-away
  deviceCommands: []
  released: true
---
scenario: 'There is no order and the stores accept the delivery'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - person: { who: sam@example.com, choose: approve }
expect:
  at: [ weighIn ]
  deviceCommands: [ plant/goods-barrier-in open ]
---
scenario: 'There is no order and the stores do not respond: an operator must decide'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - wait: PT16M
  - expect: { status: incident, error: timeout, workItems: [] }
  - operator: { action: cancel }
expect:
  status: cancelled
  released: true
---
scenario: 'No dock becomes available: an operator must decide'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
  taken: { goods-docks: all }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - expect: { at: [ reserveDock ], leases: {} }
  - wait: PT30M
  - expect: { status: incident, error: timeout }
  - operator: { action: cancel }
expect:
  status: cancelled
  deviceCommands: []
  released: true
---
scenario: 'The entry barrier does not respond: the dock is released and the stores are notified'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
  silent: [ plant/goods-barrier-in ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - wait: PT1M
expect:
  status: faulted
  error: delivery-failed
  called: [ { function: notify.send, with: { template: delivery-stuck } } ]
  released: true
---
scenario: The vehicle is never weighed on entry
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - wait: PT30M
expect:
  status: faulted
  error: delivery-failed
  released: true
---
scenario: The vehicle is never unloaded
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18000 } }
  - wait: PT4H
expect:
  status: faulted
  error: delivery-failed
  released: true
---
scenario: The vehicle is never weighed on exit
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18000 } }
  - person: { who: sam@example.com, complete: {}, task: unload }
  - wait: PT2H
expect:
  status: faulted
  error: delivery-failed
  released: true
---
scenario: Two detections of the same plate start one instance
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
expect:
  running: 1
  deviceCommands: { open: 1 }
---
scenario: 'Two vehicles need the last free dock: the second one enters after the first one has left'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
  taken: { goods-docks: [ D1, D2 ] }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 8 } }
  - expect: { instance: goods-gate, at: [ reserveDock ], running: 2, leases: { goods-docks: [ D3 ] }, deviceCommands: { open: 1 } }
  - wait: PT20M
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18000 } }
  - person: { who: sam@example.com, complete: {}, task: unload }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 8000 } }
expect:
  instance: goods-gate
  at: [ weighIn ]
  running: 1
  leases: { goods-docks: [ D3 ] }
  deviceCommands: [ plant/goods-barrier-in open, plant/goods-barrier-out open, plant/goods-barrier-in open ]
---
scenario: 'The stores do not check a differing weight: the delivery fails and the stores are notified'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18000 } }
  - person: { who: sam@example.com, complete: {}, task: unload }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 7000 } }
  - wait: PT1H
expect:
  status: faulted
  error: delivery-failed
  called: [ { function: notify.send, with: { template: delivery-stuck } } ]
  notCalled: [ { function: http, task: book } ]
  released: true
---
scenario: 'The exit barrier does not respond: the receipt is booked, the dock is released and the stores are notified'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
  silent: [ plant/goods-barrier-out ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18000 } }
  - person: { who: sam@example.com, complete: {}, task: unload }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 8000 } }
  - wait: PT1M
expect:
  status: faulted
  error: delivery-failed
  called: [ { function: http, task: book }, { function: notify.send, with: { template: delivery-stuck } } ]
  released: true
---
scenario: The full lorry rolls on the weighbridge, and that is not its empty weight
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: http, task: askFleet, response: { known: true } }
    - { function: http, task: askErp, response: { number: '4711', expectedKg: 10000 } }
    - { function: http, task: book, response: { ok: true } }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - expect: { at: [ weighIn ], leases: { goods-docks: [ D1 ] }, deviceCommands: [ plant/goods-barrier-in open ] }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18000 } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: B-L 7, kg: 18020 } }
  - wait: PT1M
  - person: { who: sam@example.com, complete: {}, task: unload }
expect:
  at: [ weighOut ]
  notCalled: [ { function: http, task: book } ]
