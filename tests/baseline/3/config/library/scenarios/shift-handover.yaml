# Tests of the flow `shift-handover`.
scenario: One guard hands over and another takes over
given:
  resources: [ ../flows/shift-handover.yaml, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: shift-handover }
  - person: { who: gus@example.com, complete: { complete: true, open: The lift is out of order } }
  - expect: { workItems: [ { to: 'role:guard', text: 'Take over the shift? Keys and radios are complete. Open: The lift is out of order' } ] }
  - person: { who: gil@example.com, choose: take over }
expect:
  status: completed
  output: { from: 'user:gus@example.com', to: 'user:gil@example.com' }
  called: [ { function: sheet.appendRow, with: { workbook: shift-log } } ]
---
scenario: The next shift asks a question first
given:
  resources: [ ../flows/shift-handover.yaml, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: shift-handover }
  - person: { who: gus@example.com, complete: { complete: true, open: The lift is out of order } }
  - person: { who: gil@example.com, choose: ask a question }
  - person: { who: gus@example.com, complete: { answer: The service is ordered } }
  - person: { who: gil@example.com, choose: take over }
expect:
  status: completed
  output: { open: The lift is out of order; The service is ordered }
---
scenario: No one answers the question
given:
  resources: [ ../flows/shift-handover.yaml, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: shift-handover }
  - person: { who: gus@example.com, complete: { complete: true, open: The lift is out of order } }
  - person: { who: gil@example.com, choose: ask a question }
  - wait: PT15M
expect:
  at: [ askIncoming ]
---
scenario: 'No one takes over: the last shift stays until the manager has found somebody'
given:
  resources: [ ../flows/shift-handover.yaml, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: shift-handover }
  - person: { who: gus@example.com, complete: { complete: true, open: The lift is out of order } }
  - wait: PT30M
  - person: { who: max@example.com, complete: {} }
expect:
  status: completed
  output: { to: 'user:max@example.com' }
---
scenario: 'The same guard takes over: the manager is asked'
given:
  resources: [ ../flows/shift-handover.yaml, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
when:
  - start: { flow: shift-handover }
  - person: { who: gus@example.com, complete: { complete: true, open: The lift is out of order } }
  - person: { who: gus@example.com, choose: take over }
expect:
  workItems: [ { to: 'role:facility-manager' } ]
---
scenario: The last shift writes nothing, and the workbook cannot be written
given:
  resources: [ ../flows/shift-handover.yaml, ../settings/shift-handover.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  site: hq
  responses: [ { function: sheet.appendRow, error: configuration } ]
when:
  - start: { flow: shift-handover }
  - wait: PT30M
  - person: { who: gil@example.com, choose: take over }
expect:
  status: completed
  output: { from: null, complete: false }
