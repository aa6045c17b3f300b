# Tests of the flow `lost-badge`.
scenario: 'The lost badge is blocked at once; the owner gets one for the day and a new one'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - start: { flow: employee-change, input: { person: anna@example.com, change: badge-lost } }
  - expect: { grants: 0, workItems: [ { to: 'role:reception', kind: approval } ] }
  - person: { who: rita@example.com, choose: badge for today }
  - expect: { grants: 2, called: [ { function: notify.send, with: { to: 'user:anna@example.com', template: day-badge } } ] }
  - wait: PT12H
  - expect: { instance: lost-badge, status: completed, output: { outcome: replaced } }
expect:
  instance: anna
  status: running
  grants: 1
---
scenario: 'Somebody uses the lost badge: the door stays closed, and a guard goes there each time'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, credential: b1 } }
  - person: { who: rita@example.com, choose: badge for today }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-orion, data: { credentialId: b1 } }
  - expect: { workItems: [ { to: 'role:guard' } ], deviceCommands: [] }
  - person: { who: gus@example.com, complete: {} }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-vega, data: { credentialId: b1 } }
  - wait: PT15M
  - expect: { at: [ endOfDay, lostBadgeUsed ] }
  - wait: PT12H
expect:
  status: completed
  released: true
---
scenario: 'The wrong person asks for a replacement: a guard comes, and no badge is made'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, credential: b1 } }
  - person: { who: rita@example.com, choose: wrong person }
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: wrong person }
  notCalled: [ { function: credential.issue } ]
  released: true
---
scenario: 'Reception does not answer: the badge stays blocked'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, credential: b1 } }
  - wait: PT1H
expect:
  status: completed
  output: { outcome: blocked }
---
scenario: 'The day badge cannot be sent: reception prints it'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: notify.send, error: communication } ]
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, credential: b1 } }
  - person: { who: rita@example.com, choose: badge for today }
  - person: { who: rita@example.com, complete: {} }
expect:
  at: [ endOfDay, lostBadgeUsed ]
  grants: 1
---
scenario: 'No message can be sent, and reception prints nothing: the flow continues'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: notify.send, error: communication } ]
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, credential: b1 } }
  - person: { who: rita@example.com, choose: badge for today }
  - wait: PT1H
expect:
  at: [ endOfDay, lostBadgeUsed ]
---
scenario: 'The gateway cannot sign the day badge: an operator is asked, and the lost badge stays blocked'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: credential.issue, error: communication } ]
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, credential: b1 } }
  - person: { who: rita@example.com, choose: badge for today }
  - wait: PT1M
expect:
  status: incident
  grants: 0
---
scenario: 'Somebody uses a lost card: a guard goes there'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com } }
  - person: { who: rita@example.com, choose: badge for today }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '4711' } }
  - expect: { workItems: [] }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
expect:
  workItems: [ { to: 'role:guard' } ]
  deviceCommands: []
---
scenario: 'The number is mistyped: the cards of the person open nothing all the same'
given:
  resources: [ ../flows/employee.yaml, ../flows/employee-change.yaml, ../flows/lost-badge.yaml, ../settings/employee.yaml, ../settings/lost-badge.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
when:
  - start: { flow: employee, as: anna, input: { person: anna@example.com, department: office, manager: max@example.com, site: hq, firstDay: '2026-11-23' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, card: '8165583' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
expect:
  deviceCommands: []
