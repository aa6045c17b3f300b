# Tests of the flow `excursion`.
scenario: 'The cooling does not work: the goods are moved, and then rejected'
given:
  resources: [ ../flows/excursion.yaml, ../registers, ../settings/excursion.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event:
      type: spalla.monitor.raised
      source: /sites/plant/monitors/cold-store
      data: { monitor: plant/cold-store, title: Cold store, excursion: e1, cause: condition, text: temperature 11 °C, repeats: 0, review: quality }
  - person: { who: fay@example.com, complete: { fine: false } }
  - expect: { leases: { spare-cold-rooms: [ cold-2 ] }, workItems: [ { to: 'duty:stores', text: Move the goods from Cold store to cold-2 } ] }
  - person: { who: sam@example.com, complete: {} }
  - person: { who: quinn@example.com, choose: reject }
  - person: { who: sam@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: moved, goods: reject }
  released: true
---
scenario: A monitor without a review only sends its own team
given:
  resources: [ ../flows/excursion.yaml, ../registers, ../settings/excursion.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event:
      type: spalla.monitor.raised
      source: /sites/plant/monitors/cold-store
      data: { monitor: plant/cold-store, title: Cold store, excursion: e1, cause: condition, text: temperature 11 °C, repeats: 0, team: stores }
  - wait: PT2H
  - person: { who: sam@example.com, complete: { fine: false } }
expect:
  status: completed
  output: { outcome: not repaired }
---
scenario: 'The door is closed and the room is cold again: the goods are released'
given:
  resources: [ ../flows/excursion.yaml, ../registers, ../settings/excursion.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { value: 11 } }
  - wait: PT10M
  - expect: { workItems: [ { to: 'duty:facility', text: 'Check Cold store: temperature 11 °C' } ] }
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { value: 5 } }
  - person: { who: quinn@example.com, choose: release }
expect:
  status: completed
  output: { outcome: back to normal, goods: release }
---
scenario: The room is too warm a second time while the goods of the first time still wait for their release
given:
  resources: [ ../flows/excursion.yaml, ../registers, ../settings/excursion.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { value: 11 } }
  - wait: PT12M
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { value: 4 } }
  - wait: PT30M
  - expect: { workItems: [ { to: 'role:quality' } ] }
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { value: 20 } }
  - wait: PT10M
  - person: { who: fay@example.com, complete: { fine: false } }
expect:
  leases: { spare-cold-rooms: [ cold-2 ] }
---
scenario: Somebody says that it is fine, but it stays too warm
given:
  resources: [ ../flows/excursion.yaml, ../registers, ../settings/excursion.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { value: 11 } }
  - wait: PT10M
  - person: { who: fay@example.com, complete: { fine: true } }
  - expect: { workItems: [ { to: 'role:quality' } ] }
  - wait: PT31M
  - person: { who: fay@example.com, complete: { fine: false } }
expect:
  leases: { spare-cold-rooms: [ cold-2 ] }
---
scenario: No one looks, not even the managers, and all other rooms are full
given:
  resources: [ ../flows/excursion.yaml, ../registers, ../settings/excursion.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  taken: { spare-cold-rooms: all }
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { value: 11 } }
  - wait: PT20M
  - expect: { workItems: [ { to: 'duty:facility', overdue: true, added: [ 'role:operator' ] } ] }
  - wait: PT35M
expect:
  workItems: [ { to: 'duty:stores', text: 'Move the goods from Cold store to the refrigerated lorry, and order dry ice' } ]
---
scenario: 'The sensor has no connection: its last reading does not count, and somebody measures by hand'
given:
  resources: [ ../flows/excursion.yaml, ../registers, ../settings/excursion.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/plant/devices/cold-room-1, data: { value: 4 } }
  - device: { id: plant/cold-room-1, is: offline }
  - wait: PT15M
  - expect: { workItems: [ { to: 'duty:facility', text: 'Check Cold store by hand. No reading from: Cold room 1' } ] }
  - person: { who: fay@example.com, complete: { fine: true } }
  - person: { who: quinn@example.com, choose: release }
expect:
  status: completed
  output: { outcome: checked by hand }
