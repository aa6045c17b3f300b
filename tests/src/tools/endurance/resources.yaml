# What the endurance run adds to the company of the tool `doors`. The run replaces the words in capitals.
{ kind: area, name: main-entrance, doors: ENTRANCES }
---
{ kind: settings, flow: spalla/visitor, values: { approval: never } }
---
{ kind: device, id: hq/lobby, profile: hikvision-door, connection: lobby, egress: mechanical, parameters: { door: '1' } }
---
{ kind: device, id: depot/store, profile: waveshare-strike, egress: mechanical, parameters: { port: 'RELAY' } }
---
{ kind: access-rule, name: store, everybody: true, doors: [ depot/store ] }
---
{ kind: access-rule, name: contractors, departments: [ Contractors ], areas: [ main-entrance ] }
---
kind: connector
name: hr
version: 1
parameters: { url: { title: Address } }
base: '{url}'
feeds:
  people:
    every: PT30S
    request: { path: /Users, query: '{ startIndex: ($page // 1) }' }
    records: .Resources[]
    next_page: scim
    map: '{ id, name, cards: [ .card ], department: "Contractors" }'
    deleted: .active == false
    full_sync_every: P1D
    max_deletions_percent: 100
    into: person
---
{ kind: connection, name: hrms, connector: hr, parameters: { url: 'http://HRMS' }, feeds: [ people ] }
