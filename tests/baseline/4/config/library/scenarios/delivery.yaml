# Tests of the flow `delivery`.
scenario: The lorry is seen, gets a dock, is unloaded and leaves
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - expect: { at: [ unloadAtDock ], leases: { goods-docks: [ D1 ] }, deviceCommands: [ plant/goods-barrier-in open ] }
  - person: { who: sam@example.com, complete: { accepted: true } }
expect:
  status: completed
  output: { outcome: accepted }
  deviceCommands: [ plant/goods-barrier-in open ]
  called: [ { function: sheet.appendRow, with: { values: { outcome: accepted } } } ]
  released: true
---
scenario: 'The goods are refused: the lorry leaves with them'
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - person: { who: sam@example.com, complete: { accepted: false, remark: seal broken } }
expect:
  status: completed
  output: { outcome: goods refused }
  deviceCommands: [ plant/goods-barrier-in open ]
  released: true
---
scenario: 'The lorry comes with another number plate: the stores let it in'
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - wait: PT3H
  - person: { who: sam@example.com, choose: it is here }
expect:
  at: [ unloadAtDock ]
---
scenario: The lorry never comes, and no one answers
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - wait: PT15H
expect:
  status: completed
  output: { outcome: not delivered }
  deviceCommands: []
  released: true
---
scenario: 'All docks are in use: the stores let the lorry wait, and then send it away'
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
  taken: { goods-docks: all }
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - wait: PT45M
  - person: { who: sam@example.com, choose: wait }
  - wait: PT45M
  - person: { who: sam@example.com, choose: send it away }
expect:
  status: completed
  output: { outcome: sent away }
  called: [ { function: notify.send, with: { to: '+49 1', template: delivery-turned-away } } ]
  deviceCommands: []
---
scenario: 'A policy forbids deliveries at night: the driver is asked to come back'
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
  responses: [ { function: device.command, error: authorization }, { function: notify.send, error: communication } ]
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: not allowed now }
  released: true
---
scenario: 'The barrier does not respond: a guard opens it by hand, and the opening is not repeated'
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
  silent: [ plant/goods-barrier-in ]
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - wait: PT1M
  - person: { who: gus@example.com, complete: {} }
  - person: { who: sam@example.com, complete: { accepted: true } }
expect:
  status: completed
  output: { outcome: accepted }
  deviceCommands: [ plant/goods-barrier-in open ]
  released: true
---
scenario: 'No one unloads the lorry: a manager looks after it'
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - wait: PT4H
  - person: { who: max@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: not unloaded }
  deviceCommands: { open: 1 }
  released: true
---
scenario: 'All docks are in use, and no one answers: the lorry waits for the next one'
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
  taken: { goods-docks: all }
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
  - wait: PT1H30M
expect:
  at: [ allocate ]
  status: running
---
scenario: A booking for tomorrow does not open the gate today
given:
  resources: [ ../flows/delivery.yaml, ../settings/delivery.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: plant
when:
  - start: { flow: delivery, input: { delivery: L1, supplier: Acme, plate: B-L 7, driver: '+49 1', from: '2026-11-24T10:00:00Z', until: '2026-11-24T12:00:00Z' } }
  - event: { type: spalla.device.plate-seen, source: /sites/plant/devices/goods-camera, data: { plate: B-L 7 } }
expect:
  deviceCommands: []
  at: [ untilDue ]
