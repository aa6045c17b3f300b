# Tests of the flow `parking`.
scenario: A car with a permit gets a spot, which is free again when it leaves
given:
  resources: [ ../flows/parking.yaml, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: sheet.findRow, response: { holder: anna@example.com } } ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - expect: { leases: { car-park: [ P1 ] }, deviceCommands: [ hq/parking-barrier open ] }
  - wait: PT8H
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-out, data: { plate: B-AB 1 } }
expect:
  status: completed
  output: { outcome: left }
  deviceCommands: [ hq/parking-barrier open ]
  running: 0
  released: true
---
scenario: 'There is no permit: reception lets the car in'
given:
  resources: [ ../flows/parking.yaml, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - person: { who: rita@example.com, choose: let in }
expect:
  deviceCommands: [ hq/parking-barrier open ]
  at: [ leaves, notTheSameArrival, threeDays ]
---
scenario: 'There is no permit and no workbook, and reception does not answer: the barrier stays closed'
given:
  resources: [ ../flows/parking.yaml, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: sheet.findRow, error: configuration } ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - wait: PT3M
expect:
  status: completed
  output: { outcome: refused }
  deviceCommands: []
---
scenario: The car park is full
given:
  resources: [ ../flows/parking.yaml, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: sheet.findRow, response: { holder: anna@example.com } } ]
  taken: { car-park: all }
when:
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
expect:
  status: completed
  output: { outcome: full }
  called: [ { function: notify.send, with: { template: car-park-full } } ]
  deviceCommands: []
---
scenario: 'The barrier does not respond: a guard opens it by hand, and the opening is not repeated'
given:
  resources: [ ../flows/parking.yaml, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: sheet.findRow, response: { holder: anna@example.com } } ]
  silent: [ hq/parking-barrier ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - wait: PT1M
  - person: { who: gus@example.com, complete: {} }
expect:
  deviceCommands: [ hq/parking-barrier open ]
  at: [ leaves, notTheSameArrival, threeDays ]
---
scenario: 'The camera at the exit misses the car: it can come in again the next day'
given:
  resources: [ ../flows/parking.yaml, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: sheet.findRow, response: { holder: anna@example.com } } ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - wait: PT20H
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
expect:
  leases: { car-park: [ P1 ] }
  deviceCommands: { open: 2 }
  running: 1
---
scenario: 'A car stays for days: a guard looks'
given:
  resources: [ ../flows/parking.yaml, ../settings/parking.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: sheet.findRow, response: { holder: anna@example.com } } ]
when:
  - event: { type: spalla.device.plate-seen, source: /sites/hq/devices/parking-camera-in, data: { plate: B-AB 1 } }
  - wait: P3D
  - person: { who: gus@example.com, choose: it may stay }
  - wait: P3D
  - person: { who: gus@example.com, choose: it has left }
expect:
  status: completed
  released: true
