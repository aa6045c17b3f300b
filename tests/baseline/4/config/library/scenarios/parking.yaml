# Tests of the flow `parking`.
scenario: A car with a permit gets a spot, which is free again when it leaves. The cameras spell its plate in three ways
given:
  resources: [ ../flows/parking.yaml, ../registers, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - entry: { action: add, register: parking-permit, values: { plate: B-AB 1, holder: Anna } }
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: bab1 } }
  - expect: { leases: { car-park: [ P1 ] }, deviceCommands: [ hq/parking-barrier open ] }
  - wait: PT8H
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-out, data: { plate: B AB-1 } }
expect:
  status: completed
  output: { outcome: left }
  entry: { stages: [ At the barrier, Parked ], values: { holder: Anna, spot: P1 } }
  deviceCommands: [ hq/parking-barrier open ]
  running: 0
  released: true
---
scenario: 'There is no permit: reception lets the car in, but only this once'
given:
  resources: [ ../flows/parking.yaml, ../registers, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - person: { who: rita@example.com, choose: let in }
  - expect: { at: [ leaves, notTheSameArrival, threeDays ] }
  - wait: PT20H
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - person: { who: rita@example.com, choose: refuse }
expect:
  output: { outcome: refused }
  deviceCommands: [ hq/parking-barrier open ]
  released: true
---
scenario: 'The plate is only half read, and reception does not answer: the barrier stays closed'
given:
  resources: [ ../flows/parking.yaml, ../registers, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - entry: { action: add, register: parking-permit, values: { plate: B-AB 1, holder: Anna } }
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B } }
  - expect: { workItems: [ { to: 'duty:reception' } ] }
  - wait: PT3M
expect:
  status: completed
  output: { outcome: refused }
  workItems: []
  deviceCommands: []
---
scenario: The car park is full, and the message to reception fails
given:
  resources: [ ../flows/parking.yaml, ../registers, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  taken: { car-park: all }
  responses: [ { function: notify.send, error: communication } ]
  site: hq
when:
  - entry: { action: add, register: parking-permit, values: { plate: B-AB 1, holder: Anna } }
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
expect:
  status: completed
  output: { outcome: full }
  called: [ { function: notify.send, with: { template: car-park-full } } ]
  deviceCommands: []
---
scenario: 'The barrier does not respond: the opening is not repeated, and the spot is freed although the guard never answers'
given:
  resources: [ ../flows/parking.yaml, ../registers, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  silent: [ hq/parking-barrier ]
  site: hq
when:
  - entry: { action: add, register: parking-permit, values: { plate: B-AB 1, holder: Anna } }
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - wait: PT1M
  - expect: { workItems: [ { to: 'duty:guard' } ] }
  - wait: PT8H
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-out, data: { plate: B-AB 1 } }
expect:
  deviceCommands: [ hq/parking-barrier open ]
  status: completed
  released: true
---
scenario: 'The camera at the exit misses the car: it can come in again the next day'
given:
  resources: [ ../flows/parking.yaml, ../registers, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - entry: { action: add, register: parking-permit, values: { plate: B-AB 1, holder: Anna } }
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - wait: PT20H
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
expect:
  leases: { car-park: [ P1 ] }
  deviceCommands: { open: 2 }
  running: 1
---
scenario: 'A car stays for days: a guard looks, and that opens nothing'
given:
  resources: [ ../flows/parking.yaml, ../registers, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - entry: { action: add, register: parking-permit, values: { plate: B-AB 1, holder: Anna } }
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - wait: P3D
  - person: { who: gus@example.com, choose: it may stay }
  - wait: P3D
  - person: { who: gus@example.com, choose: it has left }
expect:
  status: completed
  deviceCommands: { open: 1 }
  released: true
