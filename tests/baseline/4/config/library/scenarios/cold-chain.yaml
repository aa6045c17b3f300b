# Tests of the flow `cold-chain`.
scenario: An operator starts it by hand, with the event as input
given:
  resources: [ ../flows/cold-chain.yaml, ../settings/cold-chain.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: cold-chain, input: [ { type: spalla.changed.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 11 } } ] }
  - person: { who: fay@example.com, complete: { cold: false } }
  - person: { who: sam@example.com, complete: {} }
  - person: { who: quinn@example.com, choose: release }
expect:
  status: completed
  output: { outcome: moved, goods: release }
  released: true
---
scenario: 'The door is closed and the room is cold again: the goods are released'
given:
  resources: [ ../flows/cold-chain.yaml, ../settings/cold-chain.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 11 } }
  - wait: PT10M
  - expect: { workItems: [ { to: 'role:facility' } ] }
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 5 } }
  - wait: PT5M
  - person: { who: quinn@example.com, choose: release }
expect:
  status: completed
  output: { outcome: cold again, goods: release }
  released: true
---
scenario: 'The cooling does not work: the goods are moved, and then rejected'
given:
  resources: [ ../flows/cold-chain.yaml, ../settings/cold-chain.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 11 } }
  - wait: PT10M
  - person: { who: fay@example.com, complete: { cold: false } }
  - expect: { leases: { spare-cold-rooms: [ cold-2 ] }, workItems: [ { to: 'role:stores', text: Move the goods from plant/cold-room-1 to cold-2 } ] }
  - person: { who: sam@example.com, complete: {} }
  - person: { who: quinn@example.com, choose: reject }
  - person: { who: sam@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: moved, goods: reject }
  released: true
---
scenario: No one looks, and all other rooms are full
given:
  resources: [ ../flows/cold-chain.yaml, ../settings/cold-chain.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  taken: { spare-cold-rooms: all }
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 11 } }
  - wait: PT55M
expect:
  workItems: [ { to: 'role:stores', text: 'Move the goods from plant/cold-room-1 to the refrigerated lorry, and order dry ice' } ]
---
scenario: 'The sensor has no connection: its last reading does not count, and somebody measures by hand'
given:
  resources: [ ../flows/cold-chain.yaml, ../settings/cold-chain.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 4 } }
  - wait: PT10M
  - event: { type: spalla.connection.lost, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1 } }
  - wait: PT10M
  - expect: { at: [ connected, askFacility, tooLate ] }
  - person: { who: fay@example.com, complete: { cold: true } }
  - person: { who: quinn@example.com, choose: release }
expect:
  status: completed
  output: { outcome: checked by hand }
---
scenario: The sensor is connected again, and the room is cold
given:
  resources: [ ../flows/cold-chain.yaml, ../settings/cold-chain.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 4 } }
  - event: { type: spalla.connection.lost, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1 } }
  - wait: PT5M
  - event: { type: spalla.connection.restored, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1 } }
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 4 } }
  - person: { who: quinn@example.com, choose: release }
expect:
  status: completed
  output: { outcome: cold again }
---
scenario: The room gets warm again while the goods wait for their release
given:
  resources: [ ../flows/cold-chain.yaml, ../settings/cold-chain.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 11 } }
  - wait: PT10M
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 4 } }
  - wait: PT5M
  - expect: { workItems: [ { to: 'role:quality' } ] }
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { device: plant/cold-room-1, value: 20 } }
  - wait: PT10M
expect:
  workItems: [ { to: 'role:facility' } ]
