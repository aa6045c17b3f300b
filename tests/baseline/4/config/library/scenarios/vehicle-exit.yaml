# Tests of the flow `vehicle-exit`.
scenario: An operator starts it by hand, with the event as input
given:
  resources: [ ../flows/vehicle-exit.yaml, ../settings/vehicle-exit.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: vehicle-exit, input: [ { type: spalla.changed.occupied, source: /sites/hq/devices/parking-barrier-out, data: { value: true } } ] }
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: true } }
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: false } }
expect:
  status: completed
  output: { times: 1 }
  released: true
---
scenario: Every vehicle can leave, and a reading that comes twice opens once
given:
  resources: [ ../flows/vehicle-exit.yaml, ../settings/vehicle-exit.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: true } }
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: true } }
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: false } }
  - wait: PT5M
expect:
  status: completed
  deviceCommands: [ hq/parking-barrier-out open ]
  running: 0
---
scenario: 'The driver is slow: the barrier opens three times, and then a guard comes. The next vehicle does not wait for the answer'
given:
  resources: [ ../flows/vehicle-exit.yaml, ../settings/vehicle-exit.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: true } }
  - wait: PT3M
  - expect: { deviceCommands: { open: 3 }, workItems: [ { to: 'duty:guard', text: 'A vehicle cannot leave at hq/parking-barrier-out. Go there now, and open the barrier by hand.' } ] }
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: false } }
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: true } }
expect:
  deviceCommands: { open: 4 }
  workItems: []
---
scenario: 'The barrier does not respond: a guard opens it by hand, and the opening is not repeated'
given:
  resources: [ ../flows/vehicle-exit.yaml, ../settings/vehicle-exit.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  silent: [ hq/parking-barrier-out ]
when:
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: true } }
  - wait: PT10M
  - expect: { deviceCommands: { open: 1 }, workItems: [ { to: 'duty:guard', added: [ 'role:operator' ] } ] }
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
---
scenario: 'The barrier has no connection: no command is sent, and a guard comes'
given:
  resources: [ ../flows/vehicle-exit.yaml, ../settings/vehicle-exit.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  offline: [ hq/parking-barrier-out ]
when:
  - event: { type: spalla.telemetry.occupied, source: /sites/hq/devices/parking-barrier-out, data: { device: hq/parking-barrier-out, value: true } }
  - wait: PT1M
expect:
  deviceCommands: []
  workItems: [ { to: 'duty:guard', text: 'A vehicle cannot leave at hq/parking-barrier-out. Go there now, and open the barrier by hand.' } ]
