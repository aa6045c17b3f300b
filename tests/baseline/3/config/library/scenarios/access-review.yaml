# Tests of the flow `access-review`.
scenario: The owner keeps everybody
given:
  resources: [ ../flows/access-review.yaml, ../settings/access-review.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../sites.yaml ]
when:
  - start: { flow: access-review }
  - expect: { workItems: [ { to: 'role:facility-manager', text: Review who has access to archive } ] }
  - person: { who: max@example.com, complete: {} }
expect:
  status: completed
  output: { reviewed: 2, toRemove: 0 }
---
scenario: A member of the group of the area is removed at once, and is not in the next review
given:
  resources: [ ../flows/access-review.yaml, ../settings/access-review.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../sites.yaml ]
when:
  - start: { flow: access-review }
  - person: { who: max@example.com, complete: { remove: [ alma@example.com ] } }
  - expect: { status: completed, output: { reviewed: 2, toRemove: 1 } }
  - start: { flow: access-review }
  - person: { who: max@example.com, complete: {} }
expect:
  output: { reviewed: 1, toRemove: 0 }
---
scenario: A rule that also gives other doors is changed by the operators
given:
  resources: [ ../flows/access-review.yaml, ../settings/access-review.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../sites.yaml ]
when:
  - start: { flow: access-review }
  - person: { who: max@example.com, complete: { remove: [ leon@example.com ] } }
  - expect: { workItems: [ { to: 'role:operator', text: 'Remove access to archive, as its review has decided' } ] }
  - person: { who: olga@example.com, complete: {} }
expect:
  status: completed
---
scenario: The owner does not answer, and neither do the operators
given:
  resources: [ ../flows/access-review.yaml, ../settings/access-review.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../sites.yaml ]
when:
  - start: { flow: access-review }
  - wait: P15D
  - expect: { workItems: [ { to: 'role:operator', text: Review who has access to archive } ] }
  - wait: P14D
  - person: { who: olga@example.com, complete: {} }
expect:
  status: completed
  output: { reviewed: 0, toRemove: 0 }
