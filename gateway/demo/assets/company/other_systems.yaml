# The connections of the demo, to the small systems in other_systems.rs. ADDRESS is replaced.
kind: connector
name: demo-desk
version: 1
title: Service desk of the demo
parameters: { url: { title: Address } }
base: '{url}/desk'
check: { path: /status }
operations:
  create:
    title: Creates a ticket
    with:
      type: object
      required: [ title ]
      additionalProperties: false
      properties: { title: { type: string }, text: { type: string } }
    request: { method: POST, path: /tickets, body: '{ title, reference: $call.key }' }
    idempotency: { lookup: { request: { path: /tickets, query: '{ reference: $call.key }' }, found: '.[0]' } }
    response: '{ id: (.id | tostring) }'
  close:
    title: Closes a ticket
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string } } }
    request: { method: PUT, path: '/tickets/{id}/close' }
    response: '{ id: (.id | tostring) }'
feeds:
  tickets:
    title: Changed tickets
    every: PT30S
    request: { path: /tickets }
    records: '.[]'
    map: '{ id: (.id | tostring), title, status }'
    emit: ticket.changed
---
{ kind: connection, name: tickets, title: Service desk, connector: demo-desk, parameters: { url: ADDRESS }, feeds: [ tickets ] }
---
kind: connector
name: demo-calendar
version: 1
title: Calendar of the demo
parameters: { url: { title: Address } }
base: '{url}/calendar'
check: { path: /visits }
feeds:
  visits:
    title: Expected visitors
    every: PT30S
    request: { path: /visits }
    records: '.[]'
    map: .
    emit: visit.changed
    emit_existing: true
---
{ kind: connection, name: calendar, title: Calendar, connector: demo-calendar, parameters: { url: ADDRESS }, feeds: [ visits ] }
---
kind: connection
name: hrms
title: Human resources
connector: scim
parameters: { url: ADDRESS/hr }
secrets: { token: hrms }
feeds: [ people ]
roles: { Security: [ guard ], Facility: [ facility ] }
---
# A forced door is an alarm for the guards, and a repair for the service desk.
document:
  dsl: '1.0.3'
  namespace: demo
  name: repair-door
  version: '1.0.0'
  title: Repair of a forced door
  metadata:
    spalla/business-key: '${ .[0].source | split("/") | .[2] + "/" + .[4] }'
schedule:
  on:
    one:
      with: { type: spalla.device.forced }
do:
  - name:
      set: '${ { door: ($workflow.input[0].source | split("/") | .[2] + "/" + .[4]) } }'
  - openTicket:
      call: tickets.create
      timeout: { after: { minutes: 10 } }
      with: { title: '${ "Check " + .door + ": it was opened by force" }' }
