# Tests of the flow `guard-tour`.
scenario: The guard reaches all checkpoints, in any order, and one of them reports twice
given:
  resources: [ ../flows/guard-tour.yaml, ../registers, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - person: { who: gus@example.com, checks: [ ok, ok ] }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-roof, data: { card: '77' } }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-roof, data: { card: '77' } }
  - wait: PT10M
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-gate, data: { card: '77' } }
  - wait: PT10M
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-cellar, data: { card: '77' } }
expect:
  status: completed
  output: { outcome: complete, missing: [], guard: 'user:gus@example.com' }
  released: true
---
scenario: The tour starts at ten in the evening, local time
given:
  resources: [ ../flows/guard-tour.yaml, ../registers, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - wait: PT11H59M
  - expect: { running: 0 }
  - wait: PT1M
expect:
  running: 1
  workItems: [ { to: 'duty:guard', text: '${ startswith("Start the tour") }' } ]
---
scenario: 'No guard starts the tour: the managers are added, and the next tour starts all the same'
given:
  resources: [ ../flows/guard-tour.yaml, ../registers, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - wait: PT12H21M
  - expect: { workItems: [ { to: 'duty:guard', overdue: true, added: [ 'duty:facility-manager' ] } ] }
  - wait: P1D
expect:
  running: 2
---
scenario: A checkpoint that reports before the start does not count, and a broken torch does not stop the tour
given:
  resources: [ ../flows/guard-tour.yaml, ../registers, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-gate, data: { card: '77' } }
  - person: { who: gus@example.com, checks: [ not-ok, ok ] }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-roof, data: { card: '77' } }
expect:
  entry: { stage: On the tour, values: { missing: 'hq/checkpoint-gate, hq/checkpoint-cellar', findings: radio and torch work } }
---
scenario: 'The guard is slow: an answer or the next checkpoint ends the question'
given:
  resources: [ ../flows/guard-tour.yaml, ../registers, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - person: { who: gus@example.com, checks: [ ok, ok ] }
  - wait: PT15M
  - person: { who: gus@example.com, choose: needs more time }
  - wait: PT15M
  - expect: { workItems: [ { to: 'user:gus@example.com' } ] }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-roof, data: { card: '77' } }
expect:
  at: [ tag, quarter ]
  workItems: []
---
scenario: 'The guard does not answer: the other guards and the operators are added, and send help'
given:
  resources: [ ../flows/guard-tour.yaml, ../registers, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - person: { who: gus@example.com, checks: [ ok, ok ] }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-gate, data: { card: '77' } }
  - wait: PT20M
  - expect: { workItems: [ { to: 'user:gus@example.com', added: [ 'role:guard', 'role:operator' ] } ] }
  - person: { who: olga@example.com, choose: needs help }
  - wait: PT2S
  - expect: { workItems: [ { to: 'duty:operator', added: [ 'role:guard' ] } ], entry: { values: { last: hq/checkpoint-gate } } }
  - person: { who: gil@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: help was sent }
---
scenario: 'A checkpoint does not work: the tour ends, and facility repairs it'
given:
  resources: [ ../flows/guard-tour.yaml, ../registers, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - person: { who: gus@example.com, checks: [ ok, ok ] }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-gate, data: { card: '77' } }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-roof, data: { card: '77' } }
  - wait: PT15M
  - person: { who: gus@example.com, choose: a checkpoint does not work }
  - person: { who: fay@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: incomplete, missing: [ hq/checkpoint-cellar ] }
