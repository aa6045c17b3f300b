# Tests of the flow `access-review`.
scenario: The owner keeps everybody
given:
  resources: [ ../flows/access-review.yaml, ../settings/access-review.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../sites.yaml ]
when:
  - start: { flow: access-review, as: all }
  - expect: { workItems: [ { to: 'role:facility-manager', text: Review who has access to archive } ] }
  - person: { who: max@example.com, complete: {} }
expect:
  instance: access-review
  status: completed
  output: { reviewed: 2, toRemove: 0 }
---
scenario: A member of the group of the area is removed at once, and is not in the next review
given:
  resources: [ ../flows/access-review.yaml, ../settings/access-review.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../sites.yaml ]
when:
  - start: { flow: access-review, as: all }
  - person: { who: max@example.com, complete: { remove: [ alma@example.com ] } }
  - expect: { instance: access-review, output: { reviewed: 2, toRemove: 1 } }
  - start: { flow: access-review, as: all }
  - person: { who: max@example.com, complete: {} }
expect:
  instance: access-review
  output: { reviewed: 1, toRemove: 0 }
---
scenario: A rule that also gives other doors is changed by the operators
given:
  resources: [ ../flows/access-review.yaml, ../settings/access-review.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../sites.yaml ]
when:
  - start: { flow: access-review, as: all }
  - person: { who: max@example.com, complete: { remove: [ leon@example.com ] } }
  - expect: { workItems: [ { to: 'role:operator', text: 'Remove access to archive, as its review has decided' } ] }
  - person: { who: olga@example.com, complete: {} }
expect:
  running: 0
---
scenario: 'All areas are reviewed at once, and none twice; the operators are added where the owner does not answer'
given:
  resources: [ ../flows/access-review.yaml, ../settings/access-review.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../people.yaml, ../../sites.yaml ]
  settings: { access-review: { areas: [ archive, reading-room ] } }
when:
  - start: { flow: access-review, as: all }
  - start: { flow: access-review, as: all }
  - wait: P15D
expect:
  workItems:
    - { to: 'role:facility-manager', text: Review who has access to archive, added: [ 'role:operator' ] }
    - { to: 'role:operator', text: Review who has access to reading-room }
