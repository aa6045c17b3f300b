# Ticketing: Zendesk Support, Ticketing API (https://developer.zendesk.com/api-reference/ticketing/introduction/).
# Ran against: recorded examples only.
# Secret: `client: { id: …, secret: … }` of a confidential OAuth client. For the feed, its user must be an administrator.
# API tokens work until 30 April 2027: the user name is `EMAIL/token`, the password the token.
kind: connector
name: zendesk
version: 2
title: Zendesk
parameters:
  url: { title: 'Address of the account, e.g. https://example.zendesk.com' }
  assignee: { title: E-mail address of the agent who gets unassigned tickets when they are closed, optional: true }
logins:
  - title: OAuth client
    authentication: { oauth2: { use: client, defaults: { authority: '{url}', endpoints: { token: /oauth/tokens }, scopes: [ read, 'tickets:write' ] } } }
  - { title: API token, authentication: { basic: { use: login } } }
base: '{url}/api/v2'
headers: { accept: application/json }
check: { path: /tickets/count }
check_passed: .count != null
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
      headers: { idempotency-key: '{call.key}' }
      body: '{ ticket: { subject: .title, comment: { body: (.text // .title) }, priority: (.priority // "normal"), external_id: $call.key } }'
    # Zendesk forgets the key in the header sooner than a call gives up.
    idempotency:
      lookup:
        request: { path: /tickets, query: '{ external_id: $call.key }' }
        found: '[ .tickets[] | select(.external_id == $call.key) | { ticket: . } ][0]'
    response: '{ id: (.ticket.id | if . then tostring else null end), url: ($parameters.url + "/agent/tickets/" + (.ticket.id | tostring)) }'
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { title: Lift A stands still, text: Two people are inside, priority: urgent }
        request:
          method: POST
          url: https://system.example.com/api/v2/tickets
          body: { ticket: { subject: Lift A stands still, comment: { body: Two people are inside }, priority: urgent, external_id: mesh.1-1 } }
        status: 201
        response: { ticket: { id: 35436, url: 'https://system.example.com/api/v2/tickets/35436.json', subject: Lift A stands still, status: new } }
        output: { id: '35436', url: https://system.example.com/agent/tickets/35436 }
        lookup: { response: { tickets: [ { id: 35436, external_id: mesh.1-1 } ] }, output: { id: '35436', url: https://system.example.com/agent/tickets/35436 } }
  close:
    title: Solves a ticket
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: '^[0-9]+$' } } }
    # A closed ticket refuses every change, and a ticket needs an assignee to be solved.
    prepare:
      request: { path: '/tickets/{id}' }
      keep: '{ ticket: (.body.ticket | { id, status, assignee_id }) }'
      done: 'if .ticket.status | IN("solved", "closed") then { id: $with.id } else null end'
    request:
      method: PUT
      path: '/tickets/{id}'
      body: |
        { ticket: ({ status: "solved" }
          + if $parameters.assignee and $prepared.ticket.assignee_id == null then { assignee_email: $parameters.assignee } else {} end) }
    response: '{ id: (.ticket.id | if . then tostring else null end) }'
    errors:
      - { when: $status == 404, type: not-found }
      - { when: $status == 409, means: try-again }
      - { when: $status == 422, type: not-accepted, message: 'Fill in the fields that a solved ticket requires, or set the parameter `assignee`.' }
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '35436' }
        request: { method: PUT, url: https://system.example.com/api/v2/tickets/35436, body: { ticket: { status: solved } } }
        prepare: { response: { ticket: { id: 35436, status: open, assignee_id: 7 } } }
        response: { ticket: { id: 35436, status: solved }, audit: { id: 2127301143 } }
        output: { id: '35436' }
      - { with: { id: '1' }, status: 404, response: { error: RecordNotFound, description: Not found }, error: not-found }
      - { with: { id: '2' }, prepare: { response: { ticket: { id: 2, status: closed } } }, output: { id: '2' } }
      - { with: { id: '3' }, status: 422, response: { error: RecordInvalid, description: Record validation errors }, error: not-accepted }
feeds:
  tickets:
    title: Changed tickets
    every: PT1M
    # The account can make ten of these requests in a minute, with all its integrations.
    requests_per_minute: 6
    # The feed knows the tickets of the last 30 days.
    request:
      path: /incremental/tickets/cursor
      query: '{ per_page: 500 } + ($page // $cursor | if . then { cursor: . } else { start_time: (($now[0:19] + "Z" | fromdateiso8601) - 30 * 86400) } end)'
    errors: [ { when: $status == 403, type: not-allowed, message: Only administrators can export tickets. Use the login of one. } ]
    records: .tickets[]
    next_page: 'if .end_of_stream then null else .after_cursor end'
    resume: 'if .end_of_stream then .after_cursor else null end'
    map: '{ id: (.id | tostring), title: .subject, status }'
    deleted: .status == "deleted"
    full_sync_every: P1D
    missing: forget
    emit: ticket.changed
    examples:
      - response:
          tickets: [ { id: 35436, subject: Lift A stands still, status: open }, { id: 35437, subject: Test, status: deleted } ]
          after_url: https://system.example.com/api/v2/incremental/tickets/cursor.json?cursor=MTU3NjYxMzUzOS4wfHw0Njd8
          after_cursor: MTU3NjYxMzUzOS4wfHw0Njd8
          end_of_stream: true
        records: [ { id: '35436', title: Lift A stands still, status: open }, null ]
      - { status: 403, response: { error: Forbidden }, error: not-allowed }
