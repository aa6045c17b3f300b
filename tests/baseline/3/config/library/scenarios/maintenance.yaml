# Tests of the flow `maintenance`.
scenario: An operator starts it by hand, with the event as input
given:
  resources: [ ../flows/maintenance.yaml, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: maintenance, input: [ { type: spalla.changed.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } } ] }
  - person: { who: emil@example.com, complete: { result: repaired } }
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 1.2 } }
  - wait: PT30M
expect:
  status: completed
  output: { outcome: repaired }
  released: true
---
scenario: The machine is repaired, and the sensor confirms it
given:
  resources: [ ../flows/maintenance.yaml, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - expect: { workItems: [ { to: 'role:engineer', text: 'Vibration of 9.5 mm/s at plant/pump-1. Check the machine.' } ] }
  - person: { who: emil@example.com, complete: { result: repaired } }
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 1.2 } }
  - wait: PT30M
expect:
  status: completed
  output: { outcome: repaired, ticket: '7' }
  called: [ { function: tickets.create, with: { title: 'plant/pump-1 vibrates too much: 9.5 mm/s' } }, { function: tickets.close, with: { id: '7' } } ]
  released: true
---
scenario: 'The ticketing system has no connection: the repair does not wait for it'
given:
  resources: [ ../flows/maintenance.yaml, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: tickets.create, error: communication } ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - person: { who: emil@example.com, complete: { result: repaired } }
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 1.2 } }
  - wait: PT30M
expect:
  status: completed
  output: { outcome: repaired, ticket: null }
---
scenario: 'The ticketing system does not respond: the repair starts a minute later, and the ticket is closed by hand'
given:
  resources: [ ../flows/maintenance.yaml, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: tickets.create, response: { id: '12' }, after: PT50S }, { function: tickets.close, never: true } ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT11M
  - person: { who: emil@example.com, complete: { result: repaired } }
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 1.2 } }
  - wait: PT13H
  - expect: { workItems: [ { to: 'role:engineer', text: Close the ticket 12 by hand. plant/pump-1 is repaired. } ] }
  - person: { who: emil@example.com, complete: {} }
expect:
  status: completed
---
scenario: A short vibration starts nothing, a long one does
given:
  resources: [ ../flows/maintenance.yaml, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT5M
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 2 } }
  - wait: PT1H
  - expect: { running: 0 }
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 8 } }
  - wait: PT10M
expect:
  running: 1
---
scenario: 'A part is missing: the repair continues when it is here'
given:
  resources: [ ../flows/maintenance.yaml, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - person: { who: emil@example.com, complete: { result: needs a part } }
  - person: { who: sam@example.com, complete: {} }
expect:
  at: [ askEngineer ]
---
scenario: 'Three repairs do not help, or the sensor is silent: the manager decides'
given:
  resources: [ ../flows/maintenance.yaml, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - person: { who: emil@example.com, complete: { result: repaired } }
  - wait: PT2H
  - person: { who: emil@example.com, complete: { result: repaired } }
  - wait: PT2H
  - person: { who: emil@example.com, complete: { result: repaired } }
  - wait: PT2H
  - person: { who: max@example.com, choose: take it out of service }
expect:
  status: completed
  output: { outcome: out of service }
---
scenario: 'No engineer answers: the manager lets them try again'
given:
  resources: [ ../flows/maintenance.yaml, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT4H10M
  - person: { who: max@example.com, choose: try again }
expect:
  at: [ askEngineer ]
