# Tests of the flow `maintenance`.
scenario: An operator starts it by hand, with the event as input
given:
  resources: [ ../flows/maintenance.yaml, ../registers, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: device.read, response: { value: 1.2 } } ]
when:
  - start: { flow: maintenance, input: [ { type: spalla.changed.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } } ] }
  - person: { who: emil@example.com, checks: [ ok, ok, ok ], complete: { result: repaired } }
  - wait: PT30M
expect:
  status: completed
  output: { outcome: repaired }
  released: true
---
scenario: The machine is repaired, and the sensor confirms it
given:
  resources: [ ../flows/maintenance.yaml, ../registers, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: device.read, response: { value: 1.2 } } ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - expect: { workItems: [ { to: 'duty:engineer', text: 'Vibration of 9.5 mm/s at plant/pump-1. Check the machine.' } ] }
  - person: { who: emil@example.com, checks: [ ok, ok, ok ], complete: { result: repaired } }
  - wait: PT30M
expect:
  status: completed
  output: { outcome: repaired, ticket: '7' }
  called: [ { function: tickets.create, with: { title: 'plant/pump-1 vibrates too much: 9.5 mm/s' } }, { function: tickets.close, with: { id: '7' } } ]
---
scenario: 'The ticketing system refuses: the repair does not wait for it, and the entry has the reason'
given:
  resources: [ ../flows/maintenance.yaml, ../registers, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: device.read, response: { value: 1.2 } }, { function: tickets.create, error: communication } ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - person: { who: emil@example.com, checks: [ ok, ok, ok ], complete: { result: repaired } }
  - wait: PT30M
expect:
  status: completed
  output: { outcome: repaired, ticket: null }
  entry: { values: { ticketFailure: '${ length > 0 }' } }
---
scenario: 'The ticket cannot be closed: the engineers are asked to do that'
given:
  resources: [ ../flows/maintenance.yaml, ../registers, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: device.read, response: { value: 1.2 } }, { function: tickets.close, never: true } ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - person: { who: emil@example.com, checks: [ ok, ok, ok ], complete: { result: repaired } }
  - wait: PT30M
  - wait: PT10M
expect:
  status: completed
  called: [ { function: notify.send, with: { to: 'role:engineer', data: { text: Close the ticket 7 by hand. plant/pump-1 is repaired. } } } ]
---
scenario: A short vibration starts nothing, a long one does, and one more during its repair starts no second
given:
  resources: [ ../flows/maintenance.yaml, ../registers, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT5M
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 2 } }
  - wait: PT1H
  - expect: { running: 0 }
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 2 } }
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
expect:
  running: 1
---
scenario: 'A part is missing: the repair continues when it is here'
given:
  resources: [ ../flows/maintenance.yaml, ../registers, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - person: { who: emil@example.com, checks: [ ok, not-ok, not-applicable ], comment: Does not run, complete: { result: needs a part, part: Bearing 6204 } }
  - person: { who: sam@example.com, complete: {} }
expect:
  at: [ repair ]
  entry: { stages: [ Waits for the repair, Waits for a part, Waits for the repair ] }
---
scenario: 'The repairs do not help: the manager decides each time'
given:
  resources: [ ../flows/maintenance.yaml, ../registers, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: device.read, response: { value: 6 } } ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - person: { who: emil@example.com, checks: [ ok, ok, ok ], complete: { result: repaired } }
  - wait: PT30M
  - person: { who: max@example.com, choose: try again }
  - person: { who: emil@example.com, checks: [ ok, ok, ok ], complete: { result: repaired } }
  - wait: PT30M
  - person: { who: max@example.com, choose: take it out of service }
expect:
  status: completed
  output: { outcome: out of service }
  notCalled: [ { function: tickets.close } ]
---
scenario: 'The sensor is silent: that confirms nothing, and the manager decides'
given:
  resources: [ ../flows/maintenance.yaml, ../registers, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: device.read, error: stale } ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - person: { who: emil@example.com, checks: [ ok, ok, ok ], complete: { result: repaired } }
  - wait: PT30M
expect:
  at: [ askManager ]
---
scenario: 'No engineer answers: the managers are added'
given:
  resources: [ ../flows/maintenance.yaml, ../registers, ../settings/maintenance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - event: { type: spalla.telemetry.vibration, source: /sites/plant/devices/pump-1, data: { device: plant/pump-1, value: 9.5 } }
  - wait: PT10M
  - wait: PT4H1M
expect:
  workItems: [ { to: 'duty:engineer', overdue: true, added: [ 'role:facility-manager' ] } ]
