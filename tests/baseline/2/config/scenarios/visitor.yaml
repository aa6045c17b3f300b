# Tests of the flow `visitor`: successful visits, every rejection and every missing response.
scenario: A visitor arrives by car, is approved by the host and leaves
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: other, valid: true } }
  - expect: { at: [ documentScanned ], workItems: [] }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - expect: { at: [ askHost ], workItems: [ { to: 'user:anna@example.com', kind: approval, text: 'Admit Vera?' } ] }
  - person: { who: anna@example.com, choose: approve }
  - expect:
      at: [ exitRecorded, leaves, untilBookedEnd ]
      deviceCommands: [ hq/parking-barrier open, hq/lock-orion unlock ]
      leases: { visitor-parking: [ V1 ] }
      grants: 2
      called: [ { function: notify.send, task: send, with: { to: '+49 30 1', template: visit-ready, data: { spot: V1, room: orion } } } ]
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, credentialId: '${ .credentials.p1 }' } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: other-credential } }
  - expect: { status: running }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
expect:
  status: completed
  output: { visit: v1, outcome: closed }
  emitted: [ { type: spalla.visit.arrived }, { type: spalla.visit.closed, subject: v1, data: { visit: v1, exit: left } } ]
  called: [ { function: sheet.appendRow, with: { workbook: visitor-register, values: { visitor: Vera, exit: left } } } ]
  released: true
---
scenario: 'A visitor leaves through an open gate, and reception records it'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      as: vera
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, credentialId: '${ .credentials.p1 }' } }
  - event: { type: spalla.visit.left, source: /visits, data: { visit: another-visit, by: 'user:rita@example.com' } }
  - expect: { status: running, leases: { visitor-parking: [ V1 ] } }
  - event: { type: spalla.visit.left, source: /visits, data: { visit: '${ .instances.vera }', by: 'user:rita@example.com' } }
expect:
  status: completed
  emitted: [ { type: spalla.visit.arrived }, { type: spalla.visit.closed, subject: v1, data: { visit: v1, exit: recorded } } ]
  released: true
---
scenario: 'A visitor without a vehicle: no parking spot is allocated and the barrier stays closed'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: null } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - expect: { deviceCommands: [ hq/lock-orion unlock ], leases: {}, grants: 2 }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
expect:
  status: completed
  released: true
---
scenario: 'A visit without a room: the pass opens the main entrance only'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: null } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - expect: { deviceCommands: [], grants: 1, called: [ { function: notify.send, with: { to: '+49 30 1', data: { text: 'Welcome. The QR code on this page opens the main entrance:' } } } ] }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
expect:
  status: completed
  released: true
---
scenario: The host rejects the visitor
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: reject }
expect:
  status: faulted
  error: { type: https://spalla.dev/errors/visitor-refused, status: 403 }
  deviceCommands: []
  emitted: [ { type: spalla.visit.arrived }, { type: spalla.visit.refused, subject: v1 } ]
  called: [ { function: notify.send, with: { to: 'role:reception', template: visit-refused } } ]
  released: true
---
scenario: 'No document is scanned, and the guard cannot verify it'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - wait: PT30M
  - expect: { at: [ guardChecks ], workItems: [ { to: 'role:guard', kind: task } ] }
  - person: { who: gus@example.com, complete: { wrong: form }, rejected: invalid }
  - person: { who: rita@example.com, complete: { verified: true }, rejected: forbidden }
  - person: { who: gus@example.com, complete: { verified: false } }
expect:
  status: faulted
  error: visitor-refused
  deviceCommands: []
  released: true
---
scenario: 'No document is scanned, and the guard verifies it by hand'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - wait: PT30M
  - person: { who: gus@example.com, complete: { verified: true, idLast4: '1234' } }
  - expect: { at: [ askHost ] }
  - person: { who: anna@example.com, choose: approve }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
expect:
  status: completed
  released: true
---
scenario: 'No document is scanned and the guard does not respond: the visit is rejected'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - wait: PT40M
expect:
  status: faulted
  error: visitor-refused
  released: true
---
scenario: 'The host does not respond: reception approves the visit'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - wait: PT10M
  - expect: { at: [ askReception ], workItems: [ { to: 'role:reception', kind: approval } ] }
  - person: { who: rita@example.com, choose: approve }
  - expect: { grants: 2 }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
expect:
  status: completed
  released: true
---
scenario: 'The host does not respond: reception rejects the visit'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - wait: PT10M
  - person: { who: rita@example.com, choose: reject }
expect:
  status: faulted
  error: visitor-refused
  released: true
---
scenario: 'Neither the host nor reception responds: the visit is rejected'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - wait: PT20M
expect:
  status: faulted
  error: visitor-refused
  deviceCommands: []
  released: true
---
scenario: The guard finds a visitor who has overstayed
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT2H29M
  - expect: { at: [ exitRecorded, leaves, untilBookedEnd ] }
  - wait: PT2M
  - expect: { at: [ exitRecorded, find, leaves ], workItems: [ { to: 'role:guard', kind: task } ] }
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
  called: [ { function: sheet.appendRow, with: { values: { exit: overstayed } } } ]
  emitted: [ { type: spalla.visit.arrived }, { type: spalla.visit.closed, data: { exit: overstayed } } ]
  released: true
---
scenario: A visitor who has overstayed leaves during the search
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT3H
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
expect:
  status: completed
  workItems: []
  emitted: [ { type: spalla.visit.arrived }, { data: { exit: left } } ]
  released: true
---
scenario: A visitor who has overstayed is never found
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: P1D
expect:
  status: completed
  emitted: [ { type: spalla.visit.arrived }, { data: { exit: overstayed } } ]
  released: true
---
scenario: 'Two visitors need the last free parking spot: the second one gets it after the first one has left'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  taken: { visitor-parking: [ V1, V2, V3, V4, V5, V6, V7 ] }
when:
  - start:
      flow: visitor
      as: first
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - start:
      flow: visitor
      as: second
      input: { visit: { id: v2, visitor: { id: p2, name: Max, phone: '+49 30 2' }, host: { email: ravi@example.com }, room: vega, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 2, ev: false } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v2, valid: true } }
  - person: { who: ravi@example.com, choose: approve }
  - expect: { instance: second, at: [ allocate ], leases: { visitor-parking: [ V8 ] }, deviceCommands: { open: 1 } }
  # A repeated opening within a short time is suppressed, so let some time pass.
  - wait: PT1M
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
  - expect: { instance: first, status: completed }
  - expect: { instance: second, at: [ exitRecorded, leaves, untilBookedEnd ], leases: { visitor-parking: [ V8 ] }, deviceCommands: { open: 2 } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p2 }' } }
expect:
  instance: second
  status: completed
  released: true
---
scenario: 'Two visitors need the last free parking spot: the second one is notified that the car park is full'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  taken: { visitor-parking: [ V1, V2, V3, V4, V5, V6, V7 ] }
when:
  - start:
      flow: visitor
      as: first
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - start:
      flow: visitor
      as: second
      input: { visit: { id: v2, visitor: { id: p2, name: Max, phone: '+49 30 2' }, host: { email: ravi@example.com }, room: vega, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 2, ev: false } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v2, valid: true } }
  - person: { who: ravi@example.com, choose: approve }
  - wait: PT2M
  - expect: { instance: second, at: [ exitRecorded, leaves, untilBookedEnd ], leases: { visitor-parking: [ V8 ] }, deviceCommands: { open: 1 } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p2 }' } }
expect:
  instance: second
  status: completed
  called: [ { function: notify.send, with: { to: '+49 30 2', data: { spot: null } } } ]
  released: true
---
scenario: 'The barrier and the lock do not respond: the guard is notified, and the visit continues'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  silent: [ hq/parking-barrier, hq/lock-orion ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT1M
  - expect: { at: [ exitRecorded, leaves, untilBookedEnd ], grants: 2, deviceCommands: [ hq/parking-barrier open, hq/lock-orion unlock ] }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
expect:
  status: completed
  called:
    - { function: notify.send, with: { template: barrier-by-hand } }
    - { function: notify.send, with: { template: room-by-hand } }
  released: true
---
scenario: 'The lock is offline: no command is sent, and the guard is notified'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  offline: [ hq/lock-orion ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT1M
expect:
  at: [ exitRecorded, leaves, untilBookedEnd ]
  deviceCommands: [ hq/parking-barrier open ]
  called: [ { function: notify.send, with: { template: room-by-hand } } ]
---
scenario: 'Signing the credential always fails: the visit is rejected and all resources are released'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses: [ { function: credential.issue, error: { type: communication, status: 503 } } ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT1M
expect:
  status: faulted
  error: { type: https://spalla.dev/errors/visitor-refused }
  deviceCommands: []
  released: true
---
scenario: Signing the credential fails twice and then succeeds
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses: [ { function: credential.issue, error: communication, times: 2 } ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT1M
expect:
  at: [ exitRecorded, leaves, untilBookedEnd ]
  grants: 2
---
scenario: 'The visitor cannot be notified and the register cannot be written: both errors are recorded, and the visit completes'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses:
    - { function: notify.send, with: { template: visit-ready }, error: communication }
    - { function: sheet.appendRow, error: communication }
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT1M
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, credentialId: '${ .credentials.p1 }' } }
  - wait: PT1M
expect:
  status: completed
  released: true
---
scenario: A second start of the same visit and a start without a host are rejected
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - start:
      flow: visitor
      as: again
      rejected: conflict
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - start: { flow: visitor, as: empty, input: { visit: { id: v9 } }, rejected: invalid }
expect:
  instance: visitor
  status: running
  running: 1
---
scenario: 'An operator cancels the visit: all resources are released'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - operator: { action: cancel }
expect:
  status: cancelled
  released: true
---
scenario: A booked end with fractional seconds is supported
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start:
      flow: visitor
      input: { visit: { id: v1, visitor: { id: p1, name: Vera, phone: '+49 30 1' }, host: { email: anna@example.com }, room: orion, from: '2026-11-23T09:00:00Z', until: '2026-11-23T11:00:00.123456789Z', vehicle: { plate: B-X 1, ev: true } } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: v1, valid: true } }
  - person: { who: anna@example.com, choose: approve }
  - wait: PT2H29M
  - expect: { at: [ exitRecorded, leaves, untilBookedEnd ] }
  - wait: PT2M
  - expect: { at: [ exitRecorded, find, leaves ], workItems: [ { to: 'role:guard', kind: task } ] }
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
  called: [ { function: sheet.appendRow, with: { values: { exit: overstayed } } } ]
  emitted: [ { type: spalla.visit.arrived }, { type: spalla.visit.closed, data: { exit: overstayed } } ]
  released: true
