# Tests of the flow `leaver`.
scenario: The card opens until the end of the last day, and then accounts and property are dealt with
given:
  resources: [ ../flows/leaver.yaml, ../registers/leaver.yaml, ../settings/leaver.yaml, ../access-rule.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
when:
  - start: { flow: leaver, input: { site: hq, person: anna@example.com, manager: max@example.com, lastDay: '2026-11-24' } }
  - wait: PT37H
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
  - wait: PT2H
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
  - person: { who: hana@example.com, task: endLogin, complete: {} }
  - person: { who: max@example.com, checks: [ ok, ok, not-applicable ], comment: Had none }
expect:
  status: completed
  deviceCommands: [ hq/turnstile-1 open ]
  called: [ { function: tickets.create } ]
  released: true
---
scenario: Somebody must leave before their last day; the card ends although the ticket is refused and no one answers
given:
  resources: [ ../flows/leaver.yaml, ../registers/leaver.yaml, ../settings/leaver.yaml, ../access-rule.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
  responses: [ { function: tickets.create, error: validation } ]
when:
  - start: { flow: leaver, input: { site: hq, person: anna@example.com, manager: max@example.com, lastDay: '2026-12-31' } }
  - start: { flow: leaver, input: { site: hq, person: anna@example.com, manager: max@example.com } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
expect:
  deviceCommands: []
  at: [ escort, endLogin, closeAccounts, collect ]
  status: incident
---
scenario: The last day is corrected, the manager answers late, and HR asks for a laptop that is not returned
given:
  resources: [ ../flows/leaver.yaml, ../registers/leaver.yaml, ../settings/leaver.yaml, ../access-rule.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml, ../../connectors, ../../connections.yaml ]
  site: hq
when:
  - start: { flow: leaver, input: { site: hq, person: anna@example.com, manager: max@example.com, lastDay: '2026-12-31' } }
  - entry: { action: correct, values: { lastDay: '2026-11-23' } }
  - wait: P15D
  - expect: { workItems: [ { to: 'role:hr' }, { to: 'user:max@example.com', added: [ 'role:hr' ] } ] }
  - person: { who: max@example.com, checks: [ ok, ok, not-ok ] }
expect:
  entry: { values: { missing: Laptop and phone } }
  at: [ endLogin, claim ]
