# Tests of the flow `shift-handover`.
scenario: One guard hands over and another takes over
given:
  resources: [ ../flows/shift-handover.yaml, ../registers, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: shift-handover }
  - person: { who: gus@example.com, checks: [ ok, ok, ok, ok ], complete: { complete: true, open: The lift is out of order } }
  - person: { who: gil@example.com, choose: take over }
expect:
  status: completed
  output: { from: 'user:gus@example.com', to: 'user:gil@example.com', open: The lift is out of order }
---
scenario: A key is missing, and the next shift asks a question first
given:
  resources: [ ../flows/shift-handover.yaml, ../registers, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: shift-handover }
  - person: { who: gus@example.com, checks: [ not-ok, ok, ok, ok ], complete: { complete: false } }
  - person: { who: gil@example.com, choose: ask a question }
  - person: { who: gus@example.com, complete: { answer: The cleaners have it } }
  - person: { who: gil@example.com, choose: take over }
expect:
  status: completed
  entry: { values: { findings: keys counted, complete: false, answer: The cleaners have it } }
---
scenario: 'No one answers the question: the next shift can close it and take over'
given:
  resources: [ ../flows/shift-handover.yaml, ../registers, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: shift-handover }
  - person: { who: gus@example.com, checks: [ ok, ok, ok, ok ], complete: { complete: true, open: The lift is out of order } }
  - person: { who: gil@example.com, choose: ask a question }
  - wait: PT16M
  - person: { who: gil@example.com, complete: { answer: He has left } }
expect:
  at: [ takeOver ]
---
scenario: 'The same guard cannot take over, and no other does: the manager is added'
given:
  resources: [ ../flows/shift-handover.yaml, ../registers, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: shift-handover }
  - person: { who: gus@example.com, checks: [ ok, ok, ok, ok ], complete: { complete: true, open: The lift is out of order } }
  - person: { who: gus@example.com, choose: take over, rejected: forbidden }
  - wait: PT31M
  - person: { who: max@example.com, choose: take over }
expect:
  status: completed
  output: { to: 'user:max@example.com' }
---
scenario: 'The last shift writes nothing: the manager is added, and the next handover starts all the same'
given:
  resources: [ ../flows/shift-handover.yaml, ../registers, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - wait: PT4H16M
  - expect: { workItems: [ { to: 'duty:guard', overdue: true, added: [ 'duty:facility-manager' ] } ] }
  - wait: PT8H
expect:
  running: 2
