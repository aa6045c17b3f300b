# Tests of the flow `contractor`.
scenario: 'Papers are valid and both permits are signed: access until the work is finished, then a fire watch'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: true } }
  - expect: { workItems: [ { to: 'user:max@example.com' }, { to: 'role:fire-chief' } ], grants: 0 }
  - person: { who: max@example.com, choose: approve, task: supervisor }
  - person: { who: cleo@example.com, choose: approve, task: askFireChief }
  - expect: { grants: 1, called: [ { function: notify.send, with: { to: '+49 1', template: permit-ready } } ] }
  - wait: PT4H
  - person: { who: max@example.com, complete: {}, task: finished }
  - expect: { grants: 0, at: [ anHour ] }
  - wait: PT1H
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: finished }
  released: true
---
scenario: 'The insurance has expired: facility asks for a new certificate, and the work can start'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2026-10-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: false } }
  - expect: { workItems: [ { to: 'role:facility', kind: task } ] }
  - person: { who: fay@example.com, complete: { insuredUntil: none, briefedUntil: '2027-01-15' }, rejected: invalid }
  - person: { who: fay@example.com, complete: { insuredUntil: 31.12.2020, briefedUntil: '2027-01-15' } }
  - expect: { workItems: [ { to: 'role:facility', kind: task } ] }
  - person: { who: fay@example.com, complete: { insuredUntil: '2027-10-31', briefedUntil: '2027-01-15' } }
  - person: { who: max@example.com, choose: approve }
expect:
  grants: 1
  at: [ finished, evacuated, untilStart, untilEnd ]
---
scenario: 'The contractor is new, and no one brings the papers: the permit is refused'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: false } }
  - wait: P1D
expect:
  status: completed
  output: { outcome: refused }
  called: [ { function: notify.send, with: { template: permit-refused } } ]
  released: true
---
scenario: 'The fire chief refuses the hot work: no access'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: true } }
  - person: { who: cleo@example.com, choose: reject, task: askFireChief }
  - person: { who: max@example.com, choose: approve, task: supervisor }
expect:
  status: completed
  output: { outcome: refused }
  grants: 0
  released: true
---
scenario: 'A policy refuses the credential: the contractor is notified'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: credential.issue, error: authorization } ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: false } }
  - person: { who: max@example.com, choose: approve }
expect:
  status: completed
  output: { outcome: refused }
  called: [ { function: notify.send, with: { template: permit-refused } } ]
  released: true
---
scenario: 'The permit ends before the work is reported as finished: a guard stops it'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: false } }
  - person: { who: max@example.com, choose: approve }
  - wait: PT7H
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: overdue }
  released: true
---
scenario: An evacuation ends the permit
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: false } }
  - person: { who: max@example.com, choose: approve }
  - event: { type: spalla.site.evacuating, source: /flows/spalla/evacuation/i1, data: {} }
expect:
  status: completed
  output: { outcome: stopped by an evacuation }
  grants: 0
  released: true
---
scenario: 'No guard looks for smoke after hot work: a fire chief does'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: true } }
  - person: { who: max@example.com, choose: approve, task: supervisor }
  - person: { who: cleo@example.com, choose: approve, task: askFireChief }
  - person: { who: max@example.com, complete: {}, task: finished }
  - wait: PT1H30M
  - expect: { workItems: [ { to: 'role:fire-chief' } ] }
  - person: { who: cleo@example.com, complete: {} }
expect:
  status: completed
  released: true
---
scenario: 'A missed round of the fire watch is escalated, and a longer permit needs both signatures again'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: true } }
  - person: { who: max@example.com, choose: approve, task: supervisor }
  - person: { who: cleo@example.com, choose: approve, task: askFireChief }
  - wait: PT1H20M
  - person: { who: gus@example.com, complete: {}, task: rounds }
  - wait: PT31M
  - person: { who: cleo@example.com, complete: {}, task: rounds }
  - entry: { action: correct, values: { until: '2026-11-23T20:00:00Z' } }
expect:
  grants: 0
  entry: { stage: Waits for signatures }
  workItems: [ { to: 'user:max@example.com' }, { to: 'role:fire-chief' } ]
