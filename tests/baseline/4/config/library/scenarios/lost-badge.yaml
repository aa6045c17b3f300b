# Tests of the flow `lost-badge`.
scenario: The lost card is blocked at once, and its owner gets a badge for the day
given:
  resources: [ ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/lost-badge.yaml, ../access-rule.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, card: '8165538' } }
  - person: { who: rita@example.com, choose: badge for today }
  - person: { who: rita@example.com, complete: { validUntil: '2026-11-23T17:00:00Z' } }
  - expect: { grants: 1, called: [ { function: notify.send, with: { to: 'user:anna@example.com', template: day-badge } } ] }
  - wait: PT8H
expect:
  status: completed
  output: { outcome: replaced }
  released: true
---
scenario: 'Somebody uses a lost card before reception has answered: a guard goes there each time'
given:
  resources: [ ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/lost-badge.yaml, ../access-rule.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '4711' } }
  - expect: { at: [ askReception, lostBadgeUsed ] }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
  - person: { who: gus@example.com, complete: {} }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
expect:
  at: [ askReception, look ]
  deviceCommands: []
---
scenario: 'The badge for the day is lost too, and its owner does not come: it stays blocked'
given:
  resources: [ ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/lost-badge.yaml, ../access-rule.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com } }
  - person: { who: rita@example.com, choose: badge for today }
  - person: { who: rita@example.com, complete: { validUntil: '2026-11-23T17:00:00Z' } }
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, credential: '${ .credentials["anna@example.com"] }' } }
  - expect: { grants: 0 }
  - person: { who: rita@example.com, choose: not here }
  - wait: PT12H
expect:
  output: { outcome: blocked }
  released: true
---
scenario: 'The wrong person asks for a replacement: a guard comes, and no badge is made'
given:
  resources: [ ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/lost-badge.yaml, ../access-rule.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com } }
  - person: { who: rita@example.com, choose: wrong person }
  - person: { who: gus@example.com, checks: [ ok, ok ] }
  - wait: PT12H
expect:
  output: { outcome: wrong person }
  notCalled: [ { function: credential.issue } ]
  released: true
---
scenario: 'The day badge cannot be sent: reception prints it'
given:
  resources: [ ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/lost-badge.yaml, ../access-rule.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
  responses: [ { function: notify.send, error: communication } ]
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com } }
  - person: { who: rita@example.com, choose: badge for today }
  - person: { who: rita@example.com, complete: { validUntil: '2026-11-23T17:00:00Z' } }
  - person: { who: rita@example.com, task: print, complete: {} }
expect:
  at: [ endOfDay, lostBadgeUsed ]
  grants: 1
---
scenario: 'The number is mistyped: all cards of the person are suspended, and reception sees why'
given:
  resources: [ ../flows/lost-badge.yaml, ../registers/lost-badge.yaml, ../settings/lost-badge.yaml, ../access-rule.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: lost-badge, input: { site: hq, person: anna@example.com, card: '8165583' } }
  - event: { type: spalla.device.presented, source: /sites/hq/devices/qr-turnstile-1, data: { card: '8165538' } }
expect:
  deviceCommands: []
  entry: { values: { remark: '${ test("suspended") }' } }
