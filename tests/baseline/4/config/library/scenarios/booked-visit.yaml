# Tests of the flow `booked-visit`.
scenario: 'A booking in the calendar becomes a visit: the room is prepared, the visitor invited, received and seen out'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - expect: { visit: { state: expected, room: orion }, called: [ { function: hrms.findPerson, with: { id: anna@example.com } }, { function: tickets.create, with: { title: 'Prepare the room orion for Vera Vogel, 2026-11-23 10:00 (Europe/Berlin)' } } ] }
  - expect: { called: [ { function: visit.notify, with: { about: invitation } } ] }
  - visit: { action: check-in }
  - person: { who: anna@example.com, choose: approve }
  - visit: { action: check-out }
  - wait: PT1S
expect:
  status: completed
  output: { visit: v1, outcome: completed }
  released: true
  called: [ { function: tickets.close, with: { id: '7' } } ]
---
scenario: 'The booking is moved and later deleted: so is the visit, and the visitor is informed'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lifts, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - expect: { notCalled: [ { function: tickets.close } ] }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Vega', host: anna@example.com, from: '2026-11-24T09:00:00Z', until: '2026-11-24T11:00:00Z' } }
  - expect: { visit: { from: '2026-11-24T09:00:00.000Z', room: vega }, called: [ { function: tickets.close }, { function: tickets.create, with: { title: 'Prepare the room vega for Vera Vogel, 2026-11-24 10:00 (Europe/Berlin)' } } ] }
  - expect: { called: [ { function: visit.notify, with: { about: change } } ] }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v1 } }
  - wait: PT1S
expect:
  status: completed
  output: { visit: v1, outcome: cancelled }
  released: true
  visit: { state: cancelled }
  called: [ { function: visit.notify, with: { about: cancellation } } ]
---
scenario: 'The host has left the company, and the place is not a room: reception completes the booking'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: false, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'online, then lunch', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - expect: { workItems: [ { to: 'role:reception', kind: task } ] }
  - person: { who: rita@example.com, complete: { host: ravi@example.com, room: moon }, rejected: invalid }
  - person: { who: rita@example.com, complete: { host: ravi@example.com, room: vega } }
expect:
  visit: { host: ravi@example.com, room: vega }
---
scenario: 'HRMS, service desk and mail server do not respond: the visit takes place'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, never: true }, { function: tickets.create, never: true }, { function: visit.notify, error: communication } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - wait: PT5M
  - expect: { workItems: [ { to: 'role:reception', text: '${ test("HR system.*service desk") }' } ] }
  - visit: { action: check-in }
  - person: { who: anna@example.com, choose: approve }
  - visit: { action: check-out }
  - wait: PT1S
expect:
  status: completed
  output: { outcome: completed }
---
scenario: The host does not admit the visitor, and the ticket cannot be closed
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } }, { function: tickets.close, error: communication } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - visit: { action: check-in }
  - person: { who: anna@example.com, choose: reject }
  - wait: PT1S
expect:
  status: completed
  output: { visit: v1, outcome: refused }
  released: true
  called: [ { function: notify.send, with: { to: 'role:reception', template: close-ticket } } ]
---
scenario: 'The host has invited the visitor by hand: there is no second visit, also after its cancellation'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - visit: { action: invite, id: first, name: Vera Vogel, host: anna@example.com }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - visit: { action: cancel }
  - wait: PT20M
expect:
  instance: booked-visit
  status: completed
  output: { outcome: over }
  visit: { visit: first, state: cancelled }
---
scenario: 'The first run of the feed finds an old booking: nothing happens'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-20T09:00:00Z', until: '2026-11-20T11:00:00Z' } }
  - wait: PT1S
expect:
  status: completed
  output: { outcome: over }
  notCalled: [ { function: hrms.findPerson } ]
---
scenario: 'The host is not one of our people, whatever the HRMS says: no one is invited, and reception dismisses the booking'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: sender@outside.example, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - person: { who: rita@example.com, complete: { host: sender@outside.example, room: vega } }
  - person: { who: rita@example.com, complete: { not_a_visit: true } }
  - wait: PT1S
expect:
  status: completed
  output: { outcome: cancelled }
  notCalled: [ { function: visit.notify }, { function: tickets.create } ]
---
scenario: 'A booking is moved after its visit has ended: reception decides'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - person: { who: rita@example.com, complete: { host: Ravi@example.com, room: vega } }
expect:
  visit: { state: expected, host: ravi@example.com }
---
scenario: 'The calendar replaces a booking with an equal one, and reports the deletion last: the visitor is still expected'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Meeting room Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v2, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Vega', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v1 } }
expect:
  visit: { state: expected, room: vega }
---
scenario: 'A place names one room in whole words, or the visit moves without a room while reception decides'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega, room/sirius ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'ORION (2nd floor)', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - expect: { visit: { room: orion } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Las Vegas', host: anna@example.com, from: '2026-11-24T09:00:00Z', until: '2026-11-24T11:00:00Z' } }
  - expect: { visit: { from: '2026-11-24T09:00:00.000Z', room: null }, workItems: [ { to: 'role:reception', kind: task } ] }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Orion or Vega', host: anna@example.com, from: '2026-11-24T09:00:00Z', until: '2026-11-24T11:00:00Z' } }
  - person: { who: rita@example.com, complete: { room: room/sirius } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Orion or Vega', host: anna@example.com, from: '2026-11-25T09:00:00Z', until: '2026-11-25T11:00:00Z' } }
expect:
  visit: { from: '2026-11-25T09:00:00.000Z', room: sirius }
---
scenario: 'The visit gets the host whom the calendar or reception names, and is cancelled if the booking moves into the past'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Orion', host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Orion', host: ravi@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - expect: { visit: { host: ravi@example.com } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Orion', host: gone@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - person: { who: rita@example.com, complete: { host: anna@example.com } }
  - expect: { visit: { host: anna@example.com, room: orion } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, title: Lift, place: 'Orion', host: anna@example.com, from: '2026-11-20T09:00:00Z', until: '2026-11-20T11:00:00Z' } }
expect:
  visit: { state: cancelled }
---
scenario: 'Host and room are corrected here, and the calendar moves the time: the corrections stay'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - visit: { action: correct, host: ravi@example.com }
  - visit: { action: change, room: vega }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-24T09:00:00Z', until: '2026-11-24T11:00:00Z' } }
expect:
  visit: { host: ravi@example.com, room: vega, from: '2026-11-24T09:00:00.000Z' }
  workItems: []
---
scenario: 'Reception cancels the visit, and the meeting is booked anew: only reception brings the visit back'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - visit: { action: cancel }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v1 } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v2, name: V. Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - expect: { visit: { state: cancelled }, workItems: [ { to: 'role:reception', kind: task } ] }
  - person: { who: rita@example.com, complete: {} }
expect:
  visit: { state: expected, room: orion }
---
scenario: 'A second meeting overlaps the visit and needs more: reception gets a task'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v2, name: Vera Vogel, email: vera@vogel.example, place: Vega, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T12:00:00Z' } }
expect:
  visit: { room: orion }
  workItems: [ { to: 'role:reception', kind: task } ]
---
scenario: 'The booking comes back while its ticket is being closed: the visitor is expected'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } }, { function: tickets.close, response: { id: '7' }, after: PT30S } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v1 } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - wait: PT1M
expect:
  visit: { state: expected }
---
scenario: 'The meeting of a visitor who was invited by hand is deleted: reception gets a task'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - visit: { action: invite, name: Vera Vogel, host: anna@example.com, room: orion }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - expect: { workItems: [] }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v1 } }
  - wait: PT1M
expect:
  workItems: [ { to: 'role:reception', kind: task } ]
---
scenario: 'The meeting is postponed by an hour, and the visitor is checked out: reception is asked'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - visit: { action: check-in }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: updated, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - visit: { action: check-out }
  - wait: PT1M
expect:
  workItems: [ { to: 'role:reception', kind: task } ]
---
scenario: 'Reception corrects the address, and then the host does: reception is asked about the new booking'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - visit: { action: correct, email: v@vogel.example }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v2, name: Vera Vogel, email: v@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v1 } }
  - wait: PT1M
expect:
  workItems: [ { to: 'role:reception', kind: task } ]
---
scenario: 'The visit was extended for a second meeting, which is deleted: reception gets a task'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v2, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T12:00:00Z' } }
  - visit: { action: change, until: '2026-11-23T12:00:00Z' }
  - expect: { workItems: [] }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v2 } }
  - wait: PT1M
expect:
  workItems: [ { to: 'role:reception', kind: task } ]
---
scenario: 'The meeting is replaced while the visitor is here: both tasks end when reception extends the visit'
given:
  resources: [ ../flows/booked-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  settings: { booked-visit: { rooms: [ orion, vega ] } }
  responses: [ { function: hrms.findPerson, response: { id: anna@example.com, active: true, name: Anna } }, { function: tickets.create, response: { id: '7' } } ]
when:
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v1, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - visit: { action: check-in }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT5M
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: created, id: v2, name: Vera Vogel, email: vera@vogel.example, place: Orion, host: anna@example.com, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } }
  - event: { type: visit.changed, source: 'connection:calendar', data: { change: deleted, id: v1 } }
  - expect: { workItems: [ { to: 'role:reception', kind: task }, { to: 'role:reception', kind: task } ] }
  - visit: { action: change, until: '2026-11-23T11:00:00Z' }
  - wait: PT1M
expect:
  workItems: []
