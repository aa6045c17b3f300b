# Tests of the flows `employee` and `employee-change`.
scenario: An employee joins, moves to another department, loses the badge, gets a new one and leaves
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - person: { who: rita@example.com, complete: {}, task: print }
  - expect: { at: [ change, lastDay, nothingToDo, nearlyAYear ], grants: 1 }
  - start: { flow: employee-change, input: { person: anna@example.com, change: moves, department: production } }
  - expect: { grants: 2 }
  - event: { type: employee.changed, source: 'webhook:hr', data: { person: anna@example.com, change: badge-lost } }
  - expect: { grants: 0 }
  - person: { who: rita@example.com, choose: badge for today, task: askReception }
  - person: { who: rita@example.com, complete: { validUntil: '2026-11-23T17:00:00Z' }, task: askUntil }
  - expect: { grants: 3 }
  - wait: PT12H
  - expect: { grants: 2 }
  - start: { flow: employee-change, input: { person: anna@example.com, change: leaves } }
  - expect: { grants: 0, workItems: [ { to: 'user:max@example.com', kind: task } ] }
  - person: { who: max@example.com, complete: {} }
expect:
  instance: anna
  status: completed
  output: { outcome: left }
  released: true
---
scenario: 'The last day is known in advance: access ends with it, and an earlier end replaces it'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - start: { flow: employee-change, input: { person: anna@example.com, change: leaves, lastDay: '2026-12-31' } }
  - wait: P3D
  - expect: { instance: anna, grants: 1, at: [ change, lastDay, print, nearlyAYear ] }
  - start: { flow: employee-change, input: { person: anna@example.com, change: leaves, lastDay: '2026-11-30' } }
  - wait: P4D
  - expect: { instance: anna, grants: 1 }
  - wait: P1D
  - expect: { instance: anna, grants: 0, at: [ askManagerForReturns ] }
  - wait: P14D
  - person: { who: hana@example.com, complete: {} }
expect:
  instance: anna
  status: completed
  released: true
---
scenario: 'Somebody must leave at once and is in the building: a guard escorts them out'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, credentialId: '${ .credentials["anna@example.com"] }' } }
  - start: { flow: employee-change, input: { person: anna@example.com, change: leaves } }
  - expect: { instance: anna, grants: 0, workItems: [ { to: 'role:guard' } ] }
  - wait: PT1H
expect:
  instance: anna
  at: [ askManagerForReturns ]
---
scenario: 'Another person comes on the first day: no badge, and HR is informed; then the right one comes'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: false } }
  - expect: { grants: 0, called: [ { function: notify.send, with: { to: 'role:hr' } } ] }
  - person: { who: rita@example.com, complete: { samePerson: true } }
expect:
  grants: 1
---
scenario: 'The employee never comes: no badge is made'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-25' } }
  - wait: P10D
expect:
  status: completed
  output: { outcome: never came }
  notCalled: [ { function: credential.issue } ]
  released: true
---
scenario: 'The employee cancels before the first day'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-25' } }
  - start: { flow: employee-change, input: { person: anna@example.com, change: leaves } }
expect:
  instance: anna
  status: completed
  output: { outcome: never came }
---
scenario: 'After a year the manager does not answer: HR confirms the badge. The old one is valid until the new one was handed over'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - wait: P362D
  - person: { who: hana@example.com, choose: 'yes' }
  - expect: { grants: 2 }
  - person: { who: rita@example.com, complete: {}, task: print }
expect:
  grants: 1
  at: [ change, lastDay, nothingToDo, nearlyAYear ]
  called: [ { function: credential.issue }, { function: credential.issue } ]
---
scenario: 'An employee without a badge moves and leaves: nothing is granted'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - start: { flow: employee-change, input: { person: anna@example.com, change: badge-lost } }
  - person: { who: rita@example.com, choose: not here }
  - wait: P3D
  - start: { flow: employee-change, input: { person: anna@example.com, change: moves, department: production } }
  - expect: { instance: anna, at: [ change, lastDay, nothingToDo, nearlyAYear ], grants: 0 }
  - start: { flow: employee-change, input: { person: anna@example.com, change: leaves } }
expect:
  instance: anna
  at: [ askManagerForReturns ]
---
scenario: A change of somebody who has no flow changes nothing
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee-change, input: { person: ravi@example.com, change: leaves } }
expect:
  status: completed
  running: 0
---
scenario: The department and the last day are changed before the first day
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-25' } }
  - start: { flow: employee-change, input: { person: anna@example.com, change: moves, department: production } }
  - start: { flow: employee-change, input: { person: anna@example.com, change: leaves, lastDay: '2026-12-31' } }
  - wait: P2D
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - expect: { grants: 2 }
  - wait: P37D
expect:
  instance: anna
  at: [ askManagerForReturns ]
  grants: 0
---
scenario: 'Neither the ticketing system nor the message service has a connection: the employee gets the badge, and loses it on the last day'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: tickets.create, error: communication }, { function: notify.send, error: communication } ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - expect: { grants: 1 }
  - start: { flow: employee-change, input: { person: anna@example.com, change: leaves } }
expect:
  instance: anna
  grants: 0
  at: [ askManagerForReturns ]
---
scenario: The card of an employee opens the entrance from the first day until it is lost
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
  - expect: { deviceCommands: [] }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
  - expect: { deviceCommands: [ hq/turnstile-1 open ] }
  - start: { flow: employee-change, input: { person: anna@example.com, change: badge-lost, card: '8165538' } }
  - person: { who: rita@example.com, choose: badge for today, task: askReception }
  - person: { who: rita@example.com, complete: { validUntil: '2026-11-23T17:00:00Z' }, task: askUntil }
  - wait: PT1M
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
expect:
  deviceCommands: [ hq/turnstile-1 open ]
---
scenario: 'An area is out of the reach of whoever reports a move: it stays closed, and the last day still ends all access'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - event: { type: employee.changed, source: 'webhook:hr', extensions: { spallareach: hq }, data: { person: anna@example.com, change: moves, department: production } }
  - expect: { grants: 1 }
  - person: { who: rita@example.com, complete: {}, task: print }
  - expect: { grants: 1 }
  - start: { flow: employee-change, input: { person: anna@example.com, change: moves, department: production } }
  - expect: { grants: 2 }
  - event: { type: employee.changed, source: 'webhook:hr', extensions: { spallareach: hq }, data: { person: anna@example.com, change: moves } }
  - start: { flow: employee-change, input: { person: anna@example.com, change: leaves } }
expect:
  instance: anna
  grants: 0
  at: [ askManagerForReturns ]
