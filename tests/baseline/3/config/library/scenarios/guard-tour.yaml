# Tests of the flow `guard-tour`.
scenario: The guard reaches all checkpoints, in any order
given:
  resources: [ ../flows/guard-tour.yaml, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - person: { who: gus@example.com, complete: {} }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-roof, data: { card: '77' } }
  - wait: PT10M
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-gate, data: { card: '77' } }
  - wait: PT10M
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-cellar, data: { card: '77' } }
expect:
  status: completed
  output: { outcome: complete, missing: [] }
  released: true
---
scenario: The tour starts at ten in the evening, local time
given:
  resources: [ ../flows/guard-tour.yaml, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - wait: PT11H59M
  - expect: { running: 0 }
  - wait: PT1M
expect:
  running: 1
  workItems: [ { to: 'role:guard', text: Start the tour } ]
---
scenario: No guard starts the tour
given:
  resources: [ ../flows/guard-tour.yaml, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - wait: PT20M
  - person: { who: max@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: not started }
---
scenario: The guard needs more time and continues the tour
given:
  resources: [ ../flows/guard-tour.yaml, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - person: { who: gus@example.com, complete: {} }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-gate, data: { card: '77' } }
  - wait: PT15M
  - person: { who: gus@example.com, choose: I need more time }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-roof, data: { card: '77' } }
expect:
  at: [ tag ]
---
scenario: 'The guard does not answer: another guard looks for them'
given:
  resources: [ ../flows/guard-tour.yaml, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - person: { who: gus@example.com, complete: {} }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-gate, data: { card: '77' } }
  - wait: PT18M
  - expect: { workItems: [ { to: 'role:guard', text: 'Find user:gus@example.com, who needs help or does not answer. The last checkpoint was hq/checkpoint-gate' } ] }
  - person: { who: gil@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: help was sent }
  called: [ { function: notify.send, with: { to: 'role:operator' } } ]
---
scenario: 'A checkpoint does not work: the tour ends, and facility repairs it'
given:
  resources: [ ../flows/guard-tour.yaml, ../settings/guard-tour.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: guard-tour }
  - person: { who: gus@example.com, complete: {} }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-gate, data: { card: '77' } }
  - event: { type: spalla.device.checkpoint, source: /sites/hq/devices/checkpoint-roof, data: { card: '77' } }
  - wait: PT15M
  - person: { who: gus@example.com, choose: a checkpoint does not work }
  - person: { who: fay@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: incomplete, missing: [ hq/checkpoint-cellar ] }
