# Tests of the flow `booked-visit`.
scenario: 'A booking in the calendar becomes a visit: the room is prepared, the visitor invited, received and seen out'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - expect:
      at: [ change, runVisit ]
      called:
        - { function: hrms.findPerson, with: { id: anna@example.com } }
        - { function: tickets.create, with: { title: 'Prepare the room orion for Vera Vogel, 2026-11-23T09:00:00Z' } }
        - { function: notify.send, with: { to: vera@vogel.example, template: visit-invitation } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - expect: { grants: 2, called: [ { function: notify.send, with: { to: vera@vogel.example, template: visit-ready } } ] }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials["vera@vogel.example"] }' } }
expect:
  status: completed
  output: { visit: v1, outcome: completed }
  called: [ { function: tickets.close, with: { id: '7' } } ]
  released: true
---
scenario: 'The booking is moved and later deleted: the visitor is informed, and no one is let in'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-24T09:00:00Z', until: '2026-11-24T11:00:00Z' } }
  - expect:
      at: [ change, runVisit ]
      called: [ { function: tickets.close }, { function: tickets.create, with: { title: 'Prepare the room orion for Vera Vogel, 2026-11-24T09:00:00Z' } } ]
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v1 } }
expect:
  status: completed
  output: { outcome: cancelled }
  called: [ { function: notify.send, with: { to: vera@vogel.example, template: visit-cancelled } } ]
  notCalled: [ { function: credential.issue } ]
  released: true
---
scenario: 'The booking is deleted while the visitor is here: the visit continues to the exit'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v1 } }
  - expect: { grants: 2 }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials["vera@vogel.example"] }' } }
expect:
  status: completed
  output: { outcome: completed }
  released: true
---
scenario: 'The host has left the company, and the place is not a room: reception completes the booking'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: false, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'online, then lunch', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - expect: { workItems: [ { to: 'role:reception', kind: task } ] }
  - person: { who: rita@example.com, complete: { host: emil@example.com, room: moon }, rejected: invalid }
  - person: { who: rita@example.com, complete: { host: emil@example.com, room: vega } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - expect: { workItems: [ { to: 'user:emil@example.com', kind: approval } ] }
  - person: { who: emil@example.com, choose: approve }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials["vera@vogel.example"] }' } }
expect:
  status: completed
  output: { outcome: completed }
  deviceCommands: [ hq/lock-vega unlock ]
  released: true
---
scenario: 'HRMS, service desk and mail server do not respond: the visit takes place'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: hrms.findPerson, never: true }, { function: tickets.create, never: true }, { function: notify.send, error: communication } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - wait: PT5M
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT5M
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials["vera@vogel.example"] }' } }
expect:
  status: completed
  output: { outcome: completed }
  released: true
---
scenario: The host does not admit the visitor
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: reject }
expect:
  status: completed
  output: { outcome: refused }
  called: [ { function: tickets.close } ]
  deviceCommands: []
  released: true
---
scenario: 'The first run of the feed finds an old booking: nothing happens'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-20T09:00:00Z', until: '2026-11-20T11:00:00Z' } }
expect:
  status: completed
  output: { outcome: over }
  notCalled: [ { function: hrms.findPerson }, { function: notify.send } ]
