# Ticketing: Roundup Issue Tracker, REST API (https://www.roundup-tracker.org/docs/rest.html).
# Ran against: Roundup 2.6.0.
# Secret: a user name and a password, with the permission to create issues.
kind: connector
name: roundup
version: 2
title: Roundup Issue Tracker
parameters:
  url: { title: 'Address of the tracker, as in its setting “web”' }
authentication: { basic: { use: login } }
base: '{url}/rest/data'
# The tracker refuses writes that could come from a page of another website.
headers: { x-requested-with: rest, origin: '{url}', referer: '{url}/', accept: application/json }
check: { path: /status }
check_passed: .data.collection != null
operations:
  create:
    title: Creates a ticket
    with:
      type: object
      required: [ title ]
      additionalProperties: false
      properties: { title: { type: string, minLength: 1 }, text: { type: string } }
    # The text of a ticket is a message of its own. One without a ticket, after a lost response, is not shown anywhere.
    prepare:
      request: { method: POST, path: /msg, body: '{ content: (.text // .title) }' }
      keep: '{ message: .body.data.id }'
    request: { method: POST, path: /issue, body: '{ title: (.title + " [" + $call.key + "]"), messages: [ $prepared.message ] }' }
    idempotency:
      lookup:
        request: { path: /issue, query: '{ title: $call.key }' }
        found: '[ .data.collection[] | { data: . } ][0]'
    response: '{ id: (.data.id | tostring), url: .data.link }'
    result: { type: object, properties: { url: { type: string } } }
    examples:
      - with: { title: Lift A stands still, text: Two people are inside }
        request:
          method: POST
          url: https://system.example.com/rest/data/issue
          body: { title: 'Lift A stands still [mesh.1-1]', messages: [ '4' ] }
        prepare: { status: 201, response: { data: { id: '4', link: https://system.example.com/rest/data/msg/4 } } }
        status: 201
        response: { data: { id: '7', link: https://system.example.com/rest/data/issue/7 } }
        output: { id: '7', url: https://system.example.com/rest/data/issue/7 }
        lookup:
          response: { data: { collection: [ { id: '7', link: https://system.example.com/rest/data/issue/7 } ] } }
          output: { id: '7', url: https://system.example.com/rest/data/issue/7 }
  close:
    title: Closes a ticket
    with:
      type: object
      required: [ id ]
      additionalProperties: false
      properties: { id: { type: string, pattern: '^[0-9]+$' } }
    # The tracker accepts a change only for the version that was read before.
    prepare:
      request: { path: '/issue/{id}' }
      keep: '{ etag: .body.data["@etag"] }'
    request: { method: PUT, path: '/issue/{id}/status', headers: { if-match: '{etag}' }, body: '{ data: "resolved" }' }
    response: '{ id: .data.id }'
    errors: [ { when: $status == 404, type: not-found }, { when: $status == 412, means: try-again } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '7' }
        request: { method: PUT, url: https://system.example.com/rest/data/issue/7/status }
        prepare: { response: { data: { id: '7', '@etag': '"a1"' } } }
        response: { data: { id: '7', type: issue } }
        output: { id: '7' }
      - { with: { id: '99' }, request: { prepared: { etag: '"a1"' } }, status: 404, error: not-found }
feeds:
  tickets:
    title: Changed tickets
    every: PT1M
    # The feed knows the tickets of the last 30 days.
    request:
      path: /issue
      query: |
        { "@page_size": 100, "@page_index": ($page // 1), "@fields": "title,activity,status", "@sort": "id",
          activity: ("from " + ([ $cursor, ($now[0:19] + "Z" | fromdateiso8601 - 30 * 86400 | todateiso8601 | .[0:10]) ] | max)) }
    records: .data.collection[]
    next_page: 'if (.data["@links"].next // []) != [] then ($page // 1) + 1 else null end'
    # The tracker compares whole days. Tickets that did not change are recognised and not reported again.
    cursor: '.activity[0:10]'
    map: '{ id: (.id | tostring), title, status: (.status.id // null) }'
    full_sync_every: P1D
    missing: forget
    emit: ticket.changed
    examples:
      - response: { data: { collection: [ { id: '7', title: Lift A stands still, activity: '2026-12-17.09:00:00', status: { id: '1', link: x } } ], '@total_size': 1 } }
        records: [ { id: '7', title: Lift A stands still, status: '1' } ]
