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
  at: [ finished, evacuated, untilEnd, untilOver ]
---
scenario: 'The contractor is new, and no one brings the papers: the owner learns of it, and there is no access'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: false } }
  - wait: PT25H
expect:
  workItems: [ { to: 'role:facility' }, { to: 'role:operator', data: { about: late } } ]
  grants: 0
---
scenario: 'The fire chief refuses the hot work: no access, and the supervisor need not answer'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: true } }
  - person: { who: cleo@example.com, choose: reject, task: askFireChief }
expect:
  status: completed
  output: { outcome: refused }
  called: [ { function: notify.send, with: { template: permit-refused } } ]
  workItems: []
  grants: 0
  released: true
---
scenario: 'A policy refuses the credential: the flow stops, and its owner cannot skip that'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: credential.issue, error: authorization } ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: false } }
  - person: { who: max@example.com, choose: approve }
  - entry: { action: go-on, rejected: conflict }
expect:
  status: incident
  grants: 0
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
  - event: { type: spalla.site.emergency-started, source: /sites/hq, data: { site: hq, isFire: true } }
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
  - wait: PT1H31M
  - expect: { workItems: [ { to: 'duty:guard', added: [ 'duty:fire-chief' ] } ] }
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
---
scenario: 'The pass cannot be sent, and reception does not print it: an evacuation still ends the permit'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: notify.send, error: communication } ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: false } }
  - person: { who: max@example.com, choose: approve }
  - expect: { workItems: [ { to: 'role:reception' }, { to: 'user:max@example.com' } ] }
  - event: { type: spalla.site.evacuating, source: /flows/spalla/evacuation/i1, data: {} }
expect:
  status: completed
  output: { outcome: stopped by an evacuation }
  grants: 0
  released: true
---
scenario: 'The fire chief signs, and the supervisor refuses: no access'
given:
  resources: [ ../flows/contractor.yaml, ../registers, ../settings/contractor.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - entry: { action: add, register: contractor-papers, values: { contractor: carl@contractor.example, insuredUntil: '2027-03-31', briefedUntil: '2027-01-15' } }
  - start: { flow: contractor, input: { permit: W1, contractor: carl@contractor.example, phone: '+49 1', work: Weld the pipe, area: plant, from: '2026-11-23T10:00:00Z', until: '2026-11-23T16:00:00Z', supervisor: max@example.com, hotWork: true } }
  - person: { who: cleo@example.com, choose: approve, task: askFireChief }
  - person: { who: max@example.com, choose: reject, task: supervisor }
expect:
  status: completed
  output: { outcome: refused }
  called: [ { function: notify.send, with: { template: permit-refused } } ]
  notCalled: [ { function: credential.issue } ]
  grants: 0
  released: true
