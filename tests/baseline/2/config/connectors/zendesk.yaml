# Ticketing: Zendesk Support, Ticketing API (https://developer.zendesk.com/api-reference/ticketing/introduction/).
# Ran against: recorded examples only.
# Secret: the user name is `EMAIL/token`, the password an API token.
kind: connector
name: zendesk
version: 1
title: Zendesk
parameters:
  url: { title: 'Address of the account, e.g. https://example.zendesk.com' }
authentication: { basic: { use: login } }
base: '{url}/api/v2'
headers: { accept: application/json }
check: { path: /tickets/count }
operations:
  create:
    title: Creates a ticket
    with:
      type: object
      required: [ title ]
      additionalProperties: false
      properties:
        title: { type: string, minLength: 1 }
        text: { type: string, minLength: 1 }
        priority: { enum: [ low, normal, high, urgent ] }
    request:
      method: POST
      path: /tickets
      body: '{ ticket: { subject: .title, comment: { body: (.text // .title) }, priority: (.priority // "normal"), external_id: $call.key } }'
    idempotency: { key: Idempotency-Key }
    response: '{ id: (.ticket.id | tostring), url: ($parameters.url + "/agent/tickets/" + (.ticket.id | tostring)) }'
    examples:
      - with: { title: Lift A stands still, text: Two people are inside, priority: urgent }
        request:
          method: POST
          url: https://system.example.com/api/v2/tickets
          body: { ticket: { subject: Lift A stands still, comment: { body: Two people are inside }, priority: urgent, external_id: mesh.1-1 } }
        status: 201
        response: { ticket: { id: 35436, url: 'https://system.example.com/api/v2/tickets/35436.json', subject: Lift A stands still, status: new } }
        output: { id: '35436', url: https://system.example.com/agent/tickets/35436 }
  close:
    title: Solves a ticket
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: '^[0-9]+$' } } }
    request: { method: PUT, path: '/tickets/{id}', body: '{ ticket: { status: "solved" } }' }
    response: '{ id: (.ticket.id | tostring) }'
    errors: [ { when: $status == 404, type: not-found } ]
    examples:
      - with: { id: '35436' }
        request: { method: PUT, url: https://system.example.com/api/v2/tickets/35436, body: { ticket: { status: solved } } }
        response: { ticket: { id: 35436, status: solved }, audit: { id: 2127301143 } }
        output: { id: '35436' }
      - { with: { id: '1' }, status: 404, response: { error: RecordNotFound, description: Not found }, error: not-found }
feeds:
  tickets:
    title: Changed tickets
    # Zendesk allows ten of these requests in a minute.
    every: PT1M
    # The first run reads what has changed in the last 30 days.
    request:
      path: /incremental/tickets/cursor
      query: 'if $cursor then { cursor: $cursor, per_page: 50 } else { start_time: (($now[0:19] + "Z" | fromdateiso8601) - 2592000), per_page: 50 } end'
    records: .tickets[]
    next_page: 'if .end_of_stream then null else .after_url end'
    resume: 'if .end_of_stream then .after_cursor else null end'
    map: '{ id: (.id | tostring), title: .subject, status }'
    deleted: .status == "deleted"
    emit: ticket.changed
    examples:
      - response:
          tickets: [ { id: 35436, subject: Lift A stands still, status: open }, { id: 35437, subject: Test, status: deleted } ]
          after_url: https://system.example.com/api/v2/incremental/tickets/cursor.json?cursor=MTU3NjYxMzUzOS4wfHw0Njd8
          after_cursor: MTU3NjYxMzUzOS4wfHw0Njd8
          end_of_stream: true
        records: [ { id: '35436', title: Lift A stands still, status: open }, null ]
