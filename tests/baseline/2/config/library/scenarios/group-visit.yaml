# Tests of the flows `group-visit` and `group-visitor`.
scenario: 'The host confirms the group: each visitor gets a QR code after the document scan'
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start:
      flow: group-visit
      input: { group: University, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z', visitors: [ { id: u1, name: Uma, phone: '+49 1' }, { id: u2, name: Udo, phone: '+49 2' } ] }
  - expect: { workItems: [ { to: 'user:anna@example.com', text: 'Do you expect these 2 visitors of University?' } ] }
  - person: { who: anna@example.com, choose: approve }
  - expect: { instance: group-visit, status: completed, output: { outcome: expected } }
  - expect: { running: 2 }
  - wait: PT1H
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: u1, valid: true } }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: u2, valid: true } }
  - expect: { grants: 2, called: [ { function: notify.send, with: { to: '+49 1', template: visit-ready } }, { function: notify.send, with: { to: '+49 2' } } ] }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, credentialId: '${ .credentials.u1 }' } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, credentialId: '${ .credentials.u1 }' } }
  - expect: { running: 1, grants: 1 }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, credentialId: '${ .credentials.u2 }' } }
expect:
  running: 0
  released: true
---
scenario: 'The host refuses the group: reception is informed, and no one gets a QR code'
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start:
      flow: group-visit
      input: { group: University, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z', visitors: [ { id: u1, name: Uma, phone: '+49 1' } ] }
  - person: { who: anna@example.com, choose: reject }
expect:
  status: completed
  output: { outcome: refused }
  called: [ { function: notify.send, with: { to: 'role:reception', template: group-refused } } ]
  running: 0
---
scenario: 'The host does not answer: reception decides'
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start:
      flow: group-visit
      input: { group: University, host: anna@example.com, from: '2026-11-24T10:00:00Z', until: '2026-11-24T12:00:00Z', visitors: [ { id: u1, name: Uma, phone: '+49 1' } ] }
  - wait: PT4H
  - person: { who: rita@example.com, choose: approve }
expect:
  instance: group-visit
  status: completed
  output: { outcome: expected }
  running: 1
---
scenario: No one answers and reception cannot be notified; the group is refused
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: notify.send, error: communication } ]
when:
  - start:
      flow: group-visit
      input: { group: University, host: anna@example.com, from: '2026-11-24T10:00:00Z', until: '2026-11-24T12:00:00Z', visitors: [ { id: u1, name: Uma, phone: '+49 1' } ] }
  - wait: PT8H
expect:
  status: completed
  output: { outcome: refused }
  running: 0
---
scenario: 'A visitor loses the QR code: the old one ends, and the new one lets them out'
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start:
      flow: group-visitor
      input: { visitor: { id: u1, name: Uma, phone: '+49 1' }, group: University, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: u1, valid: true } }
  - wait: PT1H
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: u1, valid: true } }
  - expect: { grants: 1, called: [ { function: credential.issue }, { function: credential.issue } ], at: [ exitRecorded, passes, sameScan, halfAnHourMore ] }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, credentialId: '${ .credentials.u1 }' } }
expect:
  status: completed
  output: { outcome: left }
  released: true
---
scenario: 'One visitor is late and another never comes: the host is informed'
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start:
      flow: group-visitor
      as: late
      input: { visitor: { id: u1, name: Uma, phone: '+49 1' }, group: University, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' }
  - start:
      flow: group-visitor
      as: absent
      input: { visitor: { id: u2, name: Udo, phone: '+49 2' }, group: University, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' }
  - wait: PT1H31M
  - expect: { called: [ { function: notify.send, with: { to: 'user:anna@example.com', template: visitor-late } } ] }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: u1, valid: true } }
  - expect: { instance: late, at: [ exitRecorded, passes, sameScan, halfAnHourMore ] }
  - wait: PT2H
  - expect: { instance: absent, status: completed, output: { outcome: did not come } }
expect:
  instance: late
  status: running
---
scenario: 'The document is not valid: a guard refuses the visitor'
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start:
      flow: group-visitor
      input: { visitor: { id: u1, name: Uma, phone: '+49 1' }, group: University, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: u1, valid: false } }
  - person: { who: gus@example.com, choose: refuse }
expect:
  status: completed
  output: { outcome: refused }
  notCalled: [ { function: credential.issue } ]
  released: true
---
scenario: 'The document is not valid and no guard answers: the visitor is refused'
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start:
      flow: group-visitor
      input: { visitor: { id: u1, name: Uma, phone: '+49 1' }, group: University, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: u1, valid: false } }
  - wait: PT15M
expect:
  status: completed
  output: { outcome: refused }
---
scenario: 'The QR code cannot be sent: reception prints it. The visitor overstays, and a guard escorts them out'
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: notify.send, error: communication } ]
when:
  - start:
      flow: group-visitor
      input: { visitor: { id: u1, name: Uma, phone: '+49 1' }, group: University, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: u1, valid: true } }
  - person: { who: rita@example.com, complete: {} }
  - wait: PT3H31M
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: escorted out }
  released: true
---
scenario: A visitor who overstays is not found
given:
  resources: [ ../flows/group-visit.yaml, ../flows/group-visitor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start:
      flow: group-visitor
      input: { visitor: { id: u1, name: Uma, phone: '+49 1' }, group: University, host: anna@example.com, from: '2026-11-23T10:00:00Z', until: '2026-11-23T12:00:00Z' }
  - event: { type: spalla.device.document-read, source: /sites/hq/devices/id-scanner, data: { visitId: u1, valid: true } }
  - wait: PT8H
expect:
  status: completed
  output: { outcome: not found }
