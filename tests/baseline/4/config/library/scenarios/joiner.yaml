# Tests of the flow `joiner`.
scenario: Card and accounts are prepared, and reception hands over the card on the first day
given:
  resources: [ ../flows/joiner.yaml, ../registers/joiner.yaml, ../settings/joiner.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
when:
  - start: { flow: joiner, input: { site: hq, person: anna@example.com, firstDay: '2026-11-25' } }
  - person: { who: hana@example.com, task: prepareCard, complete: {} }
  - expect: { entry: { stage: Expected }, workItems: [], called: [ { function: tickets.create } ] }
  - wait: P2D
  - person: { who: rita@example.com, choose: approve }
  - person: { who: rita@example.com, task: handOver, complete: {} }
expect:
  status: completed
  entry: { late: false }
  released: true
---
scenario: The ticket is refused and HR does nothing; the first day does not wait for either
given:
  resources: [ ../flows/joiner.yaml, ../registers/joiner.yaml, ../settings/joiner.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  responses: [ { function: tickets.create, error: validation } ]
when:
  - start: { flow: joiner, input: { site: hq, person: anna@example.com, firstDay: '2026-11-25' } }
  - wait: P2D
  - person: { who: rita@example.com, choose: approve }
expect:
  at: [ prepareCard, orderAccounts, handOver ]
  status: incident
---
scenario: The employee does not come; HR names another day, and then gives up
given:
  resources: [ ../flows/joiner.yaml, ../registers/joiner.yaml, ../settings/joiner.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
when:
  - start: { flow: joiner, input: { site: hq, person: anna@example.com, firstDay: '2026-11-25' } }
  - wait: P2D
  - person: { who: rita@example.com, choose: reject }
  - person: { who: hana@example.com, task: askHr, choose: approve, complete: { firstDay: '2026-11-30' } }
  - expect: { at: [ prepareCard, expected ] }
  - wait: P5D
  - person: { who: rita@example.com, choose: reject }
  - person: { who: hana@example.com, task: askHr, choose: reject }
expect:
  status: completed
  output: { outcome: refused }
  released: true
