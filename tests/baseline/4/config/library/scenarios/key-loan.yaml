# Tests of the flow `key-loan`.
scenario: A key is lent and returned
given:
  resources: [ ../flows/key-loan.yaml, ../registers, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - expect: { leases: { key-server-room: [ S1 ] } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - person: { who: rita@example.com, complete: { condition: complete } }
expect:
  status: completed
  output: { outcome: returned }
  entry: { stages: [ Waits for a piece, Waits at reception, Lent ], late: false, values: { unit: S1 } }
  released: true
---
scenario: 'All keys are lent: the request waits, and its owner learns of it after an hour'
given:
  resources: [ ../flows/key-loan.yaml, ../registers, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  taken: { key-server-room: all }
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - wait: PT61M
expect:
  at: [ reserve ]
  workItems: [ { to: 'role:reception', data: { about: late } } ]
---
scenario: 'Somebody else asks for the key: a guard comes, and the key is free for others meanwhile'
given:
  resources: [ ../flows/key-loan.yaml, ../registers, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - person: { who: rita@example.com, complete: { samePerson: false } }
  - expect: { leases: {}, workItems: [ { to: 'duty:guard' } ] }
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: wrong person }
  released: true
---
scenario: 'The key is not fetched: reception closes the request, and the next person gets the key'
given:
  resources: [ ../flows/key-loan.yaml, ../registers, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { as: first, flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - start: { as: second, flow: key-loan, input: { asset: key-server-room, person: ravi@example.com, until: '2026-11-23T17:00:00Z' } }
  - wait: PT121M
  - expect: { instance: first, entry: { stage: Waits at reception, late: true } }
  - entry: { action: close, instance: first }
expect:
  instance: second
  at: [ handOver ]
---
scenario: 'The key is overdue and lost: it stays reserved until the lock is changed'
given:
  resources: [ ../flows/key-loan.yaml, ../registers, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - wait: PT5H
  - expect: { called: [ { function: notify.send, with: { template: loan-due } } ], entry: { stage: Lent, late: true } }
  - person: { who: gus@example.com, complete: { condition: lost } }
  - expect: { leases: { key-server-room: [ S1 ] }, workItems: [ { to: 'role:facility', text: 'S1, lent to anna@example.com, is lost. Replace it. If a key is lost, change the lock.' } ] }
  - person: { who: fay@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: 'replaced, because it was lost' }
  released: true
---
scenario: 'The loan is extended: no one is reminded at the old time'
given:
  resources: [ ../flows/key-loan.yaml, ../registers, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - entry: { action: correct, values: { until: 24.11.2026 17:00 } }
  - wait: PT8H
expect:
  entry: { stage: Lent, late: false }
  notCalled: [ { function: notify.send, with: { template: loan-due } } ]
---
scenario: 'The reminder cannot be sent: a guard still asks for the key'
given:
  resources: [ ../flows/key-loan.yaml, ../registers, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: notify.send, error: communication } ]
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - wait: PT5H
expect:
  at: [ takeBack, search ]
