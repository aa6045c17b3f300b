# Tests of the flow `visitor`, with the register of visits and the doors.
scenario: An invited visitor comes by car, is admitted, uses the pass, goes out for lunch, returns and leaves
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], rooms: [ room/orion, room/vega ], car_park: [ car-park ], parking_spaces: [ P1 ], charging_spaces: [ E1 ], workbook: register } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com, room: room/orion, car: electric }
  - expect: { visit: { state: expected, space: E1, opens: [] }, called: [ { function: visit.notify, with: { about: invitation } } ] }
  - visit: { action: check-in, who: rita@example.com }
  - expect: { visit: { state: waiting }, workItems: [ { to: 'user:anna@example.com' }, { to: 'role:reception' } ], called: [ { function: visit.notify, with: { about: question, to: 'user:anna@example.com' } } ] }
  - person: { who: anna@example.com, choose: approve }
  - expect: { deviceCommands: [], workItems: [], visit: { state: inside, opens: [ hq/parking-barrier, hq/turnstile-1, hq/turnstile-2, hq/lock-orion ] }, called: [ { function: visit.notify, with: { about: pass } } ] }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-parking, data: { credentialId: '${ .visit.credentialId }' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, credentialId: '${ .visit.credentialId }' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-orion, data: { credentialId: '${ .visit.credentialId }' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-vega, data: { credentialId: '${ .visit.credentialId }' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-2, data: { credentialId: '${ .visit.credentialId }' } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, credentialId: '${ .visit.credentialId }' } }
  - expect: { visit: { state: away } }
  - wait: PT30M
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - expect: { visit: { state: inside } }
  - visit: { action: check-out }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-orion, data: { credentialId: '${ .visit.credentialId }' } }
expect:
  instance: visitor
  status: completed
  output: { outcome: gone }
  released: true
  deviceCommands: [ hq/parking-barrier open, hq/turnstile-1 open, hq/lock-orion unlock, hq/turnstile-2 open, hq/turnstile-1 open ]
  called: [ { function: sheet.appendRow, with: { workbook: register, values: { visitor: Vera, exit: gone } } } ]
---
scenario: 'The host says no: a normal end, with the comment for reception'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com }
  - person: { who: anna@example.com, choose: reject, comment: Tomorrow at ten }
expect:
  instance: visitor
  status: completed
  output: { outcome: refused }
  released: true
  visit: { state: refused, reason: Tomorrow at ten, credentialId: null }
---
scenario: The host comes down to fetch the visitor, who is admitted
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com }
  - person: { who: anna@example.com, choose: coming }
expect:
  visit: { state: inside }
  workItems: []
---
scenario: 'The host does not answer: reception gets a message, and admits the visitor'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com }
  - wait: PT9M
  - expect: { notCalled: [ { function: visit.notify, with: { about: question, to: 'role:reception' } } ] }
  - wait: PT1M
  - expect: { called: [ { function: visit.notify, with: { about: question, to: 'role:reception' } } ] }
  - person: { who: rita@example.com, choose: approve }
expect:
  visit: { state: inside }
  workItems: []
---
scenario: 'No message can be sent: reception is asked at once, and the pass exists all the same'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ] } }
  responses: [ { function: visit.notify, error: communication } ]
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com }
  - expect: { called: [ { function: visit.notify, with: { about: question, to: 'role:reception' } } ] }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT10M
expect:
  instance: visitor
  status: running
  visit: { state: inside, opens: [ hq/turnstile-1, hq/turnstile-2 ] }
---
scenario: Invited visitors need no approval on their day; the host is informed
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { approval: walk-ins } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
  - visit: { action: check-in, proof: code }
expect:
  visit: { state: inside }
  workItems: []
  called: [ { function: visit.notify, with: { about: arrival, to: 'user:anna@example.com' } } ]
---
scenario: Who only types the name of an invited visitor needs the approval, and gets no second visit
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { approval: walk-ins } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com, id: first }
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com, proof: name }
expect:
  visit: { reference: first, state: waiting, steps: [ invited, message-sent, arrived, message-sent ] }
  workItems: [ { to: 'user:anna@example.com' }, { to: 'role:reception' } ]
  running: 1
---
scenario: 'A visitor comes a day early: the host is asked, and the pass opens nothing until reception lets it, for the booked length'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], approval: walk-ins } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com, from: '2026-11-24T09:00:00Z', until: '2026-11-24T11:00:00Z' }
  - visit: { action: check-in, who: rita@example.com }
  - expect: { workItems: [ { to: 'user:anna@example.com' }, { to: 'role:reception' } ] }
  - person: { who: anna@example.com, choose: approve }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - expect: { deviceCommands: [] }
  - visit: { action: open-early }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - wait: PT2H
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
expect:
  visit: { from: '2026-11-24T09:00:00.000Z' }
  deviceCommands: [ hq/turnstile-1 open ]
---
scenario: 'A visitor comes after the booked end: no timer has refused them'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ] } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
  - wait: PT3H
  - expect: { visit: { state: expected }, workItems: [] }
  - visit: { action: check-in, who: rita@example.com }
  - person: { who: anna@example.com, choose: approve }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
expect:
  visit: { state: inside, until: '2026-11-23T14:00:00.000Z' }
  deviceCommands: [ hq/turnstile-1 open ]
---
scenario: 'A visitor never comes: the visit ends with its day, and the space is free again'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { car_park: [ car-park ], parking_spaces: [ P1 ] } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com, car: plain }
  - wait: PT15H
expect:
  instance: visitor
  status: completed
  output: { outcome: missed }
  released: true
---
scenario: 'A visitor does not check out: the pass only lets them out, and they are gone at the end of the day'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], rooms: [ room/orion, room/vega ], approval: never, closing_time: '20:00' } }
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com, room: room/orion }
  - wait: PT3H
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-orion, data: { credentialId: '${ .visit.credentialId }' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - expect: { deviceCommands: [], visit: { state: inside } }
  - wait: PT8H
expect:
  instance: visitor
  status: completed
  output: { outcome: gone }
  released: true
---
scenario: 'A visit of three days: the pass opens on each day, and not at night'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], approval: never } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com, until: '2026-11-25T17:00:00Z', daily: true }
  - visit: { action: check-in, who: rita@example.com }
  - visit: { action: check-out }
  - expect: { visit: { state: away } }
  - wait: PT12H
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - expect: { deviceCommands: [], visit: { state: away } }
  - wait: PT12H
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - expect: { deviceCommands: [ hq/turnstile-1 open ], visit: { state: inside } }
  - wait: P2D
expect:
  instance: visitor
  status: completed
  output: { outcome: gone }
  released: true
---
scenario: 'An invitation is moved and then cancelled: the visitor is informed each time'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
  - visit: { action: change, until: '2026-11-23T15:00:00Z' }
  - visit: { action: cancel }
  - visit: { action: check-in, rejected: conflict }
expect:
  instance: visitor
  status: completed
  output: { outcome: cancelled }
  released: true
  called: [ { function: visit.notify, with: { about: invitation } }, { function: visit.notify, with: { about: change } }, { function: visit.notify, with: { about: cancellation } } ]
---
scenario: 'The host chooses another room during the visit: the same pass opens the new one only'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { rooms: [ room/orion, room/vega ], approval: never } }
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com, room: room/orion }
  - visit: { action: change, room: room/vega }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-orion, data: { credentialId: '${ .visit.credentialId }' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-vega, data: { credentialId: '${ .visit.credentialId }' } }
expect:
  deviceCommands: [ hq/lock-vega unlock ]
---
scenario: 'The building lets invited visitors drive in before the check-in: the pass opens only the barrier'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], car_park: [ car-park ], barrier_before_check_in: true } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com, car: plain }
  - expect: { called: [ { function: visit.notify, with: { about: pass } } ] }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-parking, data: { credentialId: '${ .visit.credentialId }' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
expect:
  deviceCommands: [ hq/parking-barrier open ]
  visit: { state: expected, opens: [ hq/parking-barrier ] }
---
scenario: 'All spaces are taken: the next pass opens no barrier'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], car_park: [ car-park ], approval: never, parking_spaces: [ P1 ] } }
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com, car: plain }
  - visit: { action: walk-in, name: Ben, host: anna@example.com, car: plain }
expect:
  visit: { state: inside, space: null, opens: [ hq/turnstile-1, hq/turnstile-2 ] }
---
scenario: Nobody is asked until the visitor has signed the text of the building
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { agreement_text: No photos. } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
  - visit: { action: sign, text: An older text }
  - visit: { action: check-in, who: rita@example.com }
  - expect: { workItems: [] }
  - wait: PT1M
  - visit: { action: sign, text: No photos. }
expect:
  workItems: [ { to: 'user:anna@example.com' }, { to: 'role:reception' } ]
---
scenario: A visitor who has signed before the visit does not sign again
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { agreement_text: No photos. } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
  - visit: { action: sign, text: No photos. }
  - visit: { action: check-in, who: rita@example.com }
expect:
  workItems: [ { to: 'user:anna@example.com' }, { to: 'role:reception' } ]
---
scenario: Reception checks the document at the check-in
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { id_check: reception } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
  - visit: { action: check-in, who: rita@example.com, idChecked: true }
expect:
  workItems: [ { to: 'user:anna@example.com' }, { to: 'role:reception' } ]
  visit: { idCheck: { valid: true, by: 'user:rita@example.com' } }
---
scenario: Where reception checks documents, a scanner is not enough
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { id_check: reception } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { name: VERA, valid: true } }
  - wait: PT10M
  - expect: { workItems: [ { to: 'role:reception' } ], called: [ { function: visit.notify, with: { about: question, to: 'role:reception' } } ] }
  - person: { who: rita@example.com, choose: valid }
expect:
  workItems: [ { to: 'user:anna@example.com' }, { to: 'role:reception' } ]
---
scenario: A scanner checks the visitor in
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { id_check: scanner } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com, id: v1 }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: other, valid: true } }
  - expect: { visit: { state: expected } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
expect:
  workItems: [ { to: 'user:anna@example.com' }, { to: 'role:reception' } ]
  visit: { idCheck: { valid: true, by: 'device:hq/id-scanner' } }
---
scenario: A scan without a result is not valid, and reception refuses the document
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { id_check: scanner } }
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com, id: v1 }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1 } }
  - expect: { workItems: [ { to: 'role:reception' } ] }
  - person: { who: rita@example.com, choose: not-valid }
expect:
  instance: visitor
  status: completed
  output: { outcome: refused }
  released: true
---
scenario: 'A hit on the watch list: no pass and no question to the host until security has cleared it'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { approval: never } }
  responses: [ { function: visit.screen, response: { entries: [ entry-1 ] }, times: 1 } ]
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com }
  - expect: { workItems: [ { to: 'role:guard' } ], grants: 0, visit: { state: waiting } }
  - person: { who: gus@example.com, choose: approve }
expect:
  visit: { state: inside }
---
scenario: 'A blocked visitor: security is asked again until the block is lifted, and the host only after that'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  responses: [ { function: visit.screen, response: { entries: [ blocked ] }, times: 2 } ]
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com }
  - person: { who: gus@example.com, choose: approve }
  - expect: { workItems: [ { to: 'role:guard' } ], grants: 0, visit: { state: waiting } }
  - person: { who: gus@example.com, choose: approve }
  - person: { who: anna@example.com, choose: approve }
expect:
  visit: { state: inside }
  called: [ { function: visit.notify, with: { about: pass } } ]
---
scenario: Security stops an invited visitor, who gets a plain cancellation
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { car_park: [ car-park ], barrier_before_check_in: true } }
  responses: [ { function: visit.screen, response: { entries: [ entry-1 ] } } ]
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com, car: plain }
  - expect: { grants: 0 }
  - person: { who: gus@example.com, choose: reject, comment: Barred }
expect:
  instance: visitor
  status: completed
  output: { outcome: refused }
  released: true
  visit: { reason: null, credentialId: null }
  called: [ { function: visit.notify, with: { about: cancellation } } ]
---
scenario: 'The watch list cannot be read: security decides'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { approval: never } }
  responses: [ { function: visit.screen, error: communication } ]
when:
  - visit: { action: walk-in, name: Vera, email: vera@example.org, host: anna@example.com }
  - wait: PT10S
expect:
  workItems: [ { to: 'role:guard' } ]
  grants: 0
---
scenario: A courier gets an answer and no pass
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
when:
  - visit: { action: delivery, name: Parcel service, host: anna@example.com }
  - person: { who: anna@example.com, choose: leave-it }
expect:
  instance: visitor
  status: completed
  output: { outcome: gone }
  released: true
  visit: { credentialId: null, steps: [ registered, arrived, message-sent, answered ] }
---
scenario: Nobody answers a courier
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
when:
  - visit: { action: delivery, name: Parcel service, host: anna@example.com }
  - wait: PT20M
expect:
  instance: visitor
  status: completed
  output: { outcome: gone }
  released: true
---
scenario: The flow is started by hand, and the workbook cannot be written
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { workbook: register } }
  responses: [ { function: sheet.appendRow, error: communication } ]
when:
  - start: { flow: visitor, input: { visit: { id: v1, visitor: { name: Vera }, host: { email: anna@example.com }, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z' } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - visit: { action: check-out }
  - wait: PT1M
expect:
  status: completed
  output: { visit: v1, outcome: gone }
  emitted: [ { type: spalla.visit.arrived, subject: v1 }, { type: spalla.visit.closed, subject: v1 } ]
  released: true
---
scenario: A changed number plate is on the watch list, and the pass for the car park waits for security
given:
  resources: [ ../flows/visitor.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { car_park: [ car-park ], barrier_before_check_in: true } }
  responses: [ { function: visit.screen, response: { entries: [] }, times: 1 }, { function: visit.screen, response: { entries: [ entry-1 ] } } ]
when:
  - visit: { action: invite, name: Vera, host: anna@example.com, car: plain }
  - visit: { action: change, car: electric }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-parking, data: { credentialId: '${ .visit.credentialId }' } }
  - expect: { deviceCommands: [] }
  - person: { who: gus@example.com, choose: approve }
expect:
  visit: { opens: [ hq/parking-barrier ] }
---
scenario: A visitor who is inside gets onto the watch list, and the pass waits for security
given:
  resources: [ ../flows/visitor.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], approval: never } }
  responses: [ { function: visit.screen, response: { entries: [] }, times: 1 }, { function: visit.screen, response: { entries: [ entry-1 ] } } ]
when:
  - visit: { action: walk-in, name: Vera, host: anna@example.com }
  - visit: { action: change, car: plain }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - expect: { deviceCommands: [] }
  - person: { who: gus@example.com, choose: approve }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
expect:
  deviceCommands: [ hq/turnstile-1 open ]
---
scenario: A visitor who came a day early checks out, keeps the booking, and loses the added time
given:
  resources: [ ../flows/visitor.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], approval: never } }
when:
  - visit: { action: invite, name: Vera, host: anna@example.com, from: '2026-11-24T09:00:00Z', until: '2026-11-24T11:00:00Z' }
  - visit: { action: check-in, who: rita@example.com }
  - visit: { action: open-early }
  - visit: { action: check-out }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - expect: { deviceCommands: [], visit: { state: away } }
  - wait: PT24H30M
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
expect:
  deviceCommands: [ hq/turnstile-1 open ]
---
scenario: The time that reception has added ends when the visit is moved
given:
  resources: [ ../flows/visitor.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], approval: never } }
when:
  - visit: { action: invite, name: Vera, host: anna@example.com, from: '2026-11-23T13:00:00Z', until: '2026-11-23T14:00:00Z' }
  - visit: { action: check-in, who: rita@example.com }
  - visit: { action: open-early }
  - visit: { action: change, from: '2026-11-24T13:00:00Z', until: '2026-11-24T14:00:00Z' }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
expect:
  deviceCommands: []
---
scenario: A visitor whom security rejects while inside has no pass, and is in the building until the check-out
given:
  resources: [ ../flows/visitor.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], approval: never } }
  responses: [ { function: visit.screen, response: { entries: [] }, times: 1 }, { function: visit.screen, response: { entries: [ entry-1 ] } } ]
when:
  - visit: { action: walk-in, name: Vera, host: anna@example.com }
  - visit: { action: change, car: plain }
  - person: { who: gus@example.com, choose: reject }
  - visit: { action: change, car: electric }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
  - expect: { deviceCommands: [], visit: { state: inside } }
  - visit: { action: check-out }
expect:
  visit: { state: gone }
---
scenario: 'Reception corrects the address, before and after the check-in: each time, the pass ends and a new one is sent'
given:
  resources: [ ../flows/visitor.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  settings: { visitor: { entrances: [ main-entrance ], car_park: [ car-park ], approval: never, barrier_before_check_in: true } }
when:
  - visit: { action: invite, name: Vera, email: vra@example.org, host: anna@example.com, car: plain }
  - wait: PT1M
  - visit: { action: correct, email: vea@example.org }
  - expect: { grants: 1, visit: { steps: '${ .[-4:] == [ "corrected", "pass-withdrawn", "pass-issued", "message-sent" ] }' } }
  - visit: { action: check-in }
  - wait: PT1M
  - visit: { action: correct, email: vera@example.org }
  - expect: { grants: 2, visit: { steps: '${ .[-4:] == [ "corrected", "pass-withdrawn", "pass-issued", "message-sent" ] }' } }
  - wait: PT1M
  - visit: { action: correct, company: Acme }
  - expect: { visit: { steps: '${ .[-1] == "corrected" }' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { credentialId: '${ .visit.credentialId }' } }
expect:
  deviceCommands: [ hq/turnstile-1 open ]
