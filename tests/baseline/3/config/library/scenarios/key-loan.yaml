# Tests of the flow `key-loan`.
scenario: A key is lent and returned
given:
  resources: [ ../flows/key-loan.yaml, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - expect: { leases: { key-server-room: [ S1 ] } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - person: { who: rita@example.com, complete: { condition: complete } }
expect:
  status: completed
  output: { outcome: returned }
  released: true
---
scenario: 'All keys are lent: the person is notified after an hour'
given:
  resources: [ ../flows/key-loan.yaml, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  taken: { key-server-room: all }
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - expect: { at: [ allocate ] }
  - wait: PT1H
expect:
  status: completed
  output: { outcome: none free }
  called: [ { function: notify.send, with: { template: none-free } } ]
---
scenario: 'Somebody else asks for the key: a guard comes, and the key stays'
given:
  resources: [ ../flows/key-loan.yaml, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - person: { who: rita@example.com, complete: { samePerson: false } }
  - person: { who: gus@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: wrong person }
  released: true
---
scenario: The key is not fetched
given:
  resources: [ ../flows/key-loan.yaml, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - wait: PT2H
expect:
  status: completed
  output: { outcome: not fetched }
  released: true
---
scenario: 'The key is overdue and lost: it stays reserved until the lock is changed'
given:
  resources: [ ../flows/key-loan.yaml, ../settings/key-loan.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: key-loan, input: { asset: key-server-room, person: anna@example.com, until: '2026-11-23T12:00:00Z' } }
  - person: { who: rita@example.com, complete: { samePerson: true } }
  - wait: PT5H
  - expect: { called: [ { function: notify.send, with: { template: loan-due } } ] }
  - person: { who: gus@example.com, choose: lost }
  - expect: { leases: { key-server-room: [ S1 ] }, workItems: [ { to: 'role:facility', text: 'S1 of key-server-room is lost. Replace it. If a key is lost, change the lock.' } ] }
  - person: { who: fay@example.com, complete: {} }
expect:
  status: completed
  released: true
