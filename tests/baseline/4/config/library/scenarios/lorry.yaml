# Tests of the flow `lorry`.
scenario: A booked lorry is weighed twice, and its net weight is posted
given:
  resources: [ ../flows/lorry.yaml, ../registers, ../settings/lorry.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: plant
  responses:
    - { function: erp.readOrder, response: { id: P00012, open: true, supplierName: Stone Mill, openKg: 20000 } }
    - { function: erp.postReceipt, response: { id: R1 } }
when:
  - start: { flow: lorry, input: { site: plant, plate: MU-L 305, order: P00012, driver: Dora Lang, slot: { from: '2026-11-23T09:00:00Z', until: '2026-11-23T09:59:00Z' } } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: MU-L 305 } }
  - person: { who: gus@example.com, task: rules, complete: { signed: { file: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, name: signature.png, type: image/png, size: 100 } } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 34000 } }
  - expect: { entry: { stage: Unloading, values: { dock: D1, supplier: Stone Mill } } }
  - person: { who: sam@example.com, task: unload, complete: { seal: { file: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb, name: seal.png, type: image/png, size: 100 } }, checks: [ ok, ok ] }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 14000 } }
expect:
  status: completed
  released: true
  deviceCommands: [ plant/goods-barrier-in open, plant/goods-barrier-out open ]
  entry: { late: false, values: { net: 20000, receipt: R1 } }
  called: [ { function: erp.postReceipt, with: { order: P00012, netKg: 20000 } } ]
  notCalled: [ { function: tickets.create } ]
---
scenario: A lorry that rolls on the weighbridge is not taken as empty
given:
  resources: [ ../flows/lorry.yaml, ../registers, ../settings/lorry.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: plant
  responses:
    - { function: erp.readOrder, response: { id: P00012, open: true, supplierName: Stone Mill, openKg: 20000 } }
    - { function: erp.postReceipt, response: { id: R1 } }
when:
  - start: { flow: lorry, input: { site: plant, plate: MU-L 305, order: P00012, driver: Dora Lang, slot: { from: '2026-11-23T09:00:00Z', until: '2026-11-23T09:59:00Z' } } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: MU-L 305 } }
  - person: { who: gus@example.com, task: rules, complete: { signed: { file: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, name: signature.png, type: image/png, size: 100 } } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 34000 } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 34020 } }
  - person: { who: sam@example.com, task: unload, complete: { seal: { file: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb, name: seal.png, type: image/png, size: 100 } }, checks: [ ok, ok ] }
expect:
  entry: { stage: Weighing out }
  deviceCommands: [ plant/goods-barrier-in open ]
  notCalled: [ { function: erp.postReceipt } ]
---
scenario: A lorry of tomorrow waits for the guard, and uses one booking
given:
  resources: [ ../flows/lorry.yaml, ../registers, ../settings/lorry.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: plant
  responses:
    - { function: erp.readOrder, response: { id: P00012, open: true, supplierName: Stone Mill, openKg: 20000 } }
    - { function: erp.postReceipt, response: { id: R1 } }
when:
  - start: { flow: lorry, as: tomorrow, input: { site: plant, plate: MU-L 305, order: P00012, driver: Dora Lang, slot: { from: '2026-11-24T09:00:00Z', until: '2026-11-24T09:59:00Z' } } }
  - start: { flow: lorry, input: { site: plant, plate: MU-L 305, order: P00012, driver: Dora Lang, slot: { from: '2026-11-30T09:00:00Z', until: '2026-11-30T09:59:00Z' } } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: MU-L 305 } }
  - expect: { deviceCommands: [], workItems: [ { to: 'role:guard', kind: approval } ] }
  - person: { who: gus@example.com, choose: none }
expect:
  deviceCommands: []
  entry: { stage: Expected }
  running: 2
---
scenario: The guard starts an entry for a lorry that was not announced
given:
  resources: [ ../flows/lorry.yaml, ../registers, ../settings/lorry.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: plant
  responses:
    - { function: erp.readOrder, response: { id: P00012, open: true, supplierName: Stone Mill, openKg: 20000 } }
    - { function: erp.postReceipt, response: { id: R1 } }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: MU-L 305 } }
  - person: { who: gus@example.com, choose: new }
  - person: { who: gus@example.com, complete: { order: P00012, driver: Dora Lang } }
  - person: { who: gus@example.com, task: rules, complete: { signed: { file: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, name: signature.png, type: image/png, size: 100 } } }
expect:
  deviceCommands: [ plant/goods-barrier-in open ]
  entry: { stage: Weighing in, values: { plate: MU-L 305 } }
---
scenario: All docks are in use, so the lorry waits, and the owner learns that it is late
given:
  resources: [ ../flows/lorry.yaml, ../registers, ../settings/lorry.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: plant
  taken: { goods-docks: all }
  responses:
    - { function: erp.readOrder, response: { id: P00012, open: true, supplierName: Stone Mill, openKg: 20000 } }
    - { function: erp.postReceipt, response: { id: R1 } }
when:
  - start: { flow: lorry, input: { site: plant, plate: MU-L 305, order: P00012, driver: Dora Lang, slot: { from: '2026-11-23T09:00:00Z', until: '2026-11-23T09:59:00Z' } } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: MU-L 305 } }
  - person: { who: gus@example.com, task: rules, complete: { signed: { file: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, name: signature.png, type: image/png, size: 100 } } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 34000 } }
  - wait: PT21M
expect:
  entry: { stage: Waits for a dock, late: true }
  workItems: [ { data: { about: late } } ]
---
scenario: The seal is broken, and the manager refuses the goods
given:
  resources: [ ../flows/lorry.yaml, ../registers, ../settings/lorry.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: plant
  responses:
    - { function: erp.readOrder, response: { id: P00012, open: true, supplierName: Stone Mill, openKg: 20000 } }
    - { function: erp.postReceipt, response: { id: R1 } }
when:
  - start: { flow: lorry, input: { site: plant, plate: MU-L 305, order: P00012, driver: Dora Lang, slot: { from: '2026-11-23T09:00:00Z', until: '2026-11-23T09:59:00Z' } } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: MU-L 305 } }
  - person: { who: gus@example.com, task: rules, complete: { signed: { file: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, name: signature.png, type: image/png, size: 100 } } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 34000 } }
  - person: { who: sam@example.com, task: unload, complete: { seal: { file: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb, name: seal.png, type: image/png, size: 100 } }, checks: [ not-ok, ok ] }
  - person: { who: max@example.com, choose: reject }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 34000 } }
expect:
  status: completed
  released: true
  deviceCommands: [ plant/goods-barrier-in open, plant/goods-barrier-out open ]
  entry: { values: { findings: Seal intact } }
  notCalled: [ { function: erp.postReceipt } ]
---
scenario: The weight is more than 2 percent off
given:
  resources: [ ../flows/lorry.yaml, ../registers, ../settings/lorry.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: plant
  responses:
    - { function: erp.readOrder, response: { id: P00012, open: true, supplierName: Stone Mill, openKg: 20000 } }
    - { function: erp.postReceipt, response: { id: R1 } }
when:
  - start: { flow: lorry, input: { site: plant, plate: MU-L 305, order: P00012, driver: Dora Lang, slot: { from: '2026-11-23T09:00:00Z', until: '2026-11-23T09:59:00Z' } } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: MU-L 305 } }
  - person: { who: gus@example.com, task: rules, complete: { signed: { file: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, name: signature.png, type: image/png, size: 100 } } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 34000 } }
  - person: { who: sam@example.com, task: unload, complete: { seal: { file: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb, name: seal.png, type: image/png, size: 100 } }, checks: [ ok, ok ] }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 14500 } }
expect:
  status: completed
  released: true
  called: [ { function: tickets.create, with: { title: The weight of MU-L 305 is -2.5 % off the order P00012 } } ]
---
scenario: The ERP system refuses the receipt, and the owner corrects the order
given:
  resources: [ ../flows/lorry.yaml, ../registers, ../settings/lorry.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: plant
  responses:
    - { function: erp.readOrder, response: { id: P00012, open: true, supplierName: Stone Mill, openKg: 20000 } }
    - { function: erp.postReceipt, error: order-closed, times: 1 }
    - { function: erp.postReceipt, response: { id: R1 } }
when:
  - start: { flow: lorry, input: { site: plant, plate: MU-L 305, order: P00012, driver: Dora Lang, slot: { from: '2026-11-23T09:00:00Z', until: '2026-11-23T09:59:00Z' } } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: MU-L 305 } }
  - person: { who: gus@example.com, task: rules, complete: { signed: { file: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, name: signature.png, type: image/png, size: 100 } } }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 34000 } }
  - person: { who: sam@example.com, task: unload, complete: { seal: { file: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb, name: seal.png, type: image/png, size: 100 } }, checks: [ ok, ok ] }
  - event: { type: spalla.device.weight-stable, source: /sites/plant/devices/weighbridge, data: { plate: MU-L 305, kg: 14000 } }
  - expect: { status: incident, entry: { stage: Goods receipt } }
  - entry: { action: correct, values: { order: P00013 } }
  - entry: { action: retry }
expect:
  status: completed
  released: true
  deviceCommands: [ plant/goods-barrier-in open, plant/goods-barrier-out open ]
  called: [ { function: erp.postReceipt, with: { order: P00013 } } ]
---
scenario: The order is closed, and the manager sends the lorry away
given:
  resources: [ ../flows/lorry.yaml, ../registers, ../settings/lorry.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: plant
  responses:
    - { function: erp.readOrder, response: { id: P00012, open: false, supplierName: Stone Mill, openKg: null } }
when:
  - start: { flow: lorry, input: { site: plant, plate: MU-L 305, order: P00012, driver: Dora Lang, slot: { from: '2026-11-23T09:00:00Z', until: '2026-11-23T09:59:00Z' } } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: MU-L 305 } }
  - person: { who: max@example.com, choose: reject }
expect:
  status: completed
  output: { outcome: refused }
  deviceCommands: []
  released: true
