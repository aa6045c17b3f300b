# Tests of the flow `group-visit`.
scenario: 'The host confirms the group: each visitor is invited once, and comes and goes alone'
given:
  resources: [ ../flows/group-visit.yaml, ../registers/group-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
  settings: { visitor: { approval: walk-ins } }
when:
  - start: { flow: group-visit, input: { group: University, host: anna@example.com, from: '2026-11-24T10:00:00Z', until: '2026-11-24T12:00:00Z', visitors: [ { id: u1, name: Uma, email: uma@example.org }, { id: u2, name: Udo }, { name: Udo } ] } }
  - expect: { workItems: [ { to: 'user:anna@example.com', text: '${ test("University") }' } ] }
  - person: { who: anna@example.com, choose: approve }
  - expect: { status: completed, output: { outcome: expected }, running: 2, called: [ { function: visit.notify, with: { about: invitation } } ] }
  - wait: PT25H
  - visit: { action: check-in, id: u1 }
  - expect: { visit: { reference: u1, state: inside, visitor: { company: University } } }
expect:
  visit: { reference: u2, state: expected }
---
scenario: 'The host refuses the group: reception is informed, and no one is invited'
given:
  resources: [ ../flows/group-visit.yaml, ../registers/group-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: group-visit, input: { group: University, host: anna@example.com, from: '2026-11-24T10:00:00Z', until: '2026-11-24T12:00:00Z', visitors: [ { id: u1, name: Uma, email: uma@example.org }, { id: u2, name: Udo }, { name: Udo } ] } }
  - person: { who: anna@example.com, choose: reject }
expect:
  output: { outcome: refused }
  called: [ { function: notify.send, with: { to: 'role:reception', template: group-refused } } ]
  running: 0
---
scenario: 'The host does not answer: reception confirms the group'
given:
  resources: [ ../flows/group-visit.yaml, ../registers/group-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: group-visit, input: { group: University, host: anna@example.com, from: '2026-11-24T10:00:00Z', until: '2026-11-24T12:00:00Z', visitors: [ { id: u1, name: Uma, email: uma@example.org }, { id: u2, name: Udo }, { name: Udo } ] } }
  - wait: PT4H
  - person: { who: rita@example.com, choose: approve }
expect:
  output: { outcome: expected }
  running: 2
---
scenario: 'No one answers before the visit begins: reception learns that the group is late, and no one is invited'
given:
  resources: [ ../flows/group-visit.yaml, ../registers/group-visit.yaml, ../../flows/visitor.yaml, ../../flows/invitation.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: group-visit, input: { group: University, host: anna@example.com, from: '2026-11-24T10:00:00Z', until: '2026-11-24T12:00:00Z', visitors: [ { id: u1, name: Uma, email: uma@example.org }, { id: u2, name: Udo }, { name: Udo } ] } }
  - wait: PT26H
expect:
  entry: { late: true }
  workItems: [ { to: 'user:anna@example.com', overdue: true }, { to: 'role:reception', kind: task } ]
  running: 1
