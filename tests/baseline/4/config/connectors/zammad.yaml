# Ticketing: Zammad 6, REST API (https://docs.zammad.org/en/latest/api/intro.html).
# Ran against: recorded examples only.
# Secret: `token: …`, an access token of an agent with the permission ticket.agent.
kind: connector
name: zammad
version: 2
title: Zammad
parameters:
  url: { title: 'Address of Zammad, e.g. https://support.example.com' }
  group: { title: Group that gets new tickets, default: Users }
  customer: { title: 'E-mail address of the customer of new tickets, e.g. building@example.com' }
authentication: { header: { use: key, name: authorization, prefix: 'Token token=' } }
base: '{url}/api/v1'
headers: { accept: application/json }
check: { path: /users/me }
check_passed: .id != null
operations:
  create:
    title: Creates a ticket
    with:
      type: object
      required: [ title ]
      additionalProperties: false
      properties:
        title: { type: string, minLength: 1, maxLength: 200 }
        text: { type: string, minLength: 1 }
        priority: { enum: [ low, normal, high, urgent ] }
    # The key at the end of the title identifies the ticket if the response is lost.
    request:
      method: POST
      path: /tickets
      body: |
        { title: (.title + " [" + $call.key + "]"), group: $parameters.group, customer_id: ("guess:" + $parameters.customer),
          priority: ({ low: "1 low", normal: "2 normal", high: "3 high", urgent: "3 high" }[.priority // "normal"]),
          article: { subject: .title, body: (.text // .title), content_type: "text/plain", type: "note", internal: false } }
    # A search with a condition reads the database, not the search index, which is late.
    idempotency:
      lookup:
        request:
          method: POST
          path: /tickets/search
          body: '{ condition: { "ticket.title": { operator: "contains", value: $call.key } }, limit: 10, expand: true }'
        found: 'if type != "array" then error("the response is not a list") else [ .[] | select(.title | endswith("[" + $call.key + "]")) ][0] end'
    response: '{ id: (.id | if . then tostring else null end), url: ($parameters.url + "/#ticket/zoom/" + (.id | tostring)) }'
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { title: Help me!, text: I am a message! }
        request:
          method: POST
          url: https://system.example.com/api/v1/tickets
          body:
            title: 'Help me! [mesh.1-1]'
            group: Users
            customer_id: guess:https://system.example.com # `connector test` uses this for each parameter without a default
            priority: 2 normal
            article: { subject: Help me!, body: I am a message!, content_type: text/plain, type: note, internal: false }
        status: 201
        response: { id: 19, group_id: 2, priority_id: 2, state_id: 1, number: '22019', title: 'Help me! [mesh.1-1]', customer_id: 10, article_ids: [ 30 ] }
        output: { id: '19', url: 'https://system.example.com/#ticket/zoom/19' }
  addNote:
    title: Adds an internal note to a ticket
    with:
      type: object
      required: [ id, text ]
      additionalProperties: false
      properties: { id: { type: string, pattern: '^[0-9]+$' }, text: { type: string, minLength: 1 } }
    request:
      method: POST
      path: /ticket_articles
      body: '{ ticket_id: (.id | tonumber), subject: $call.key, body: .text, content_type: "text/plain", type: "note", internal: true }'
    idempotency:
      lookup:
        request: { path: '/ticket_articles/by_ticket/{id}' }
        found: 'if type != "array" then error("the response is not a list") else [ .[] | select(.subject == $call.key) ][0] end'
    response: '{ id: (.ticket_id | if . then tostring else null end), note: (.id | tostring) }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '3', text: The lift runs again }
        request:
          method: POST
          url: https://system.example.com/api/v1/ticket_articles
          body: { ticket_id: 3, subject: mesh.1-1, body: The lift runs again, content_type: text/plain, type: note, internal: true }
        status: 201
        response: { id: 4, ticket_id: 3, from: Bob Smith, subject: mesh.1-1, body: The lift runs again, content_type: text/plain, type: note, internal: true }
        output: { id: '3', note: '4' }
  close:
    title: Closes a ticket
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: '^[0-9]+$' } } }
    request: { method: PUT, path: '/tickets/{id}', body: '{ state: "closed" }' }
    idempotency: safe
    response: '{ id: (.id | if . then tostring else null end) }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '19' }
        request: { method: PUT, url: https://system.example.com/api/v1/tickets/19, body: { state: closed } }
        response: { id: 19, group_id: 1, priority_id: 3, state_id: 4, number: '22019', title: No help for you }
        output: { id: '19' }
      - { with: { id: '99' }, status: 404, response: { error: "Couldn't find Ticket with 'id'=99" }, error: not-found }
feeds:
  tickets:
    title: Changed tickets
    every: PT1M
    # The feed knows the tickets of the last 30 days. Pages follow the id, because tickets with the same time have no fixed order. Each run starts
    # 15 minutes earlier, for what changed while the last one read its pages.
    request:
      method: POST
      path: /tickets/search
      body: |
        { condition: { "ticket.updated_at": { operator: "after (absolute)",
            value: ([ ($cursor | values | .[0:19] + "Z" | fromdateiso8601 - 900), ($now[0:19] + "Z" | fromdateiso8601 - 30 * 86400) ] | max | todateiso8601) } },
          sort_by: "id", order_by: "asc", per_page: 100, page: ($page // 1), expand: true }
    errors: [ { when: '$status == 200 and type != "array"', type: unexpected-response, message: The response is not a list. Check the address. } ]
    records: .[]
    next_page: 'if length == 0 then null else ($page // 1) + 1 end'
    cursor: .updated_at
    map: '{ id: (.id | tostring), title, status: .state, open: (.state != "closed" and .state != "merged") }'
    full_sync_every: P1D
    missing: forget
    emit: ticket.changed
    examples:
      - response:
          - { id: 3, group_id: 1, number: '71003', title: Order 787556, updated_at: '2021-11-03T11:57:17.997Z', group: Sales, state: closed, priority: 2 normal, owner: chris@chrispresso.com, customer: samuel@example.com }
        records: [ { id: '3', title: Order 787556, status: closed, open: false } ]
