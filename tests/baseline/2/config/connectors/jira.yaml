# Ticketing: Jira Cloud, REST API 3 (https://developer.atlassian.com/cloud/jira/platform/rest/v3/).
# Ran against: backlot 0.1.0, an emulator (feed only), and recorded examples.
# Secret: the user name is the e-mail address of the account, the password an API token.
kind: connector
name: jira
version: 1
title: Jira Cloud
parameters:
  url: { title: 'Address of the site, e.g. https://example.atlassian.net' }
  project: { title: Key of the project for new tickets }
  type: { title: Type of new tickets, default: Task }
authentication: { basic: { use: login } }
base: '{url}/rest/api/3'
headers: { accept: application/json }
check: { path: /myself }
operations:
  create:
    title: Creates a ticket
    with:
      type: object
      required: [ title ]
      additionalProperties: false
      properties: { title: { type: string, minLength: 1, maxLength: 255 }, text: { type: string, minLength: 1 } }
    request:
      method: POST
      path: /issue
      # Long texts are documents in the format of Atlassian. The label identifies the ticket if the response is lost.
      body: |
        { fields: { project: { key: $parameters.project }, issuetype: { name: $parameters.type }, summary: .title, labels: [ $call.key ],
          description: { type: "doc", version: 1, content: [ { type: "paragraph", content: [ { type: "text", text: (.text // .title) } ] } ] } } }
    # A search finds a new ticket after a few seconds, rarely after minutes.
    idempotency:
      lookup:
        request: { path: /search/jql, query: '{ jql: ("labels = \"" + $call.key + "\""), fields: "labels", maxResults: 1 }' }
        found: '[ .issues[] | select(.fields.labels | index($call.key)) ][0]'
        settle: PT2M
    response: '{ id: .key, url: ($parameters.url + "/browse/" + .key) }'
    examples:
      - with: { title: Lift A stands still }
        request:
          method: POST
          url: https://system.example.com/rest/api/3/issue
        status: 201
        response: { id: '10000', key: ED-24, self: https://system.example.com/rest/api/3/issue/10000 }
        output: { id: ED-24, url: https://system.example.com/browse/ED-24 }
  close:
    title: Moves a ticket to its end
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: '^[A-Z][A-Z0-9_]*-[0-9]+$' } } }
    # Each workflow has its own numbers for the transitions.
    prepare:
      request: { path: '/issue/{id}/transitions' }
      keep: '{ transition: ([ .body.transitions[] | select(.to.statusCategory.key == "done") ][0].id) }'
    request: { method: POST, path: '/issue/{id}/transitions', body: '{ transition: { id: $prepared.transition } }' }
    idempotency:
      lookup:
        request: { path: '/issue/{id}', query: '{ fields: "status" }' }
        found: 'if .fields.status.statusCategory.key == "done" then { key } else null end'
    response: '{ id: $with.id }'
    errors: [ { when: $status == 404, type: not-found } ]
    examples:
      - with: { id: ED-24 }
        request:
          method: POST
          url: https://system.example.com/rest/api/3/issue/ED-24/transitions
          body: { transition: { id: '31' } }
        prepare: { response: { transitions: [ { id: '21', to: { statusCategory: { key: indeterminate } } }, { id: '31', to: { statusCategory: { key: done } } } ] } }
        status: 204
        output: { id: ED-24 }
        lookup: { response: { key: ED-24, fields: { status: { statusCategory: { key: indeterminate } } } } }
      - with: { id: ED-99 }
        status: 404
        response: { errorMessages: [ Issue does not exist or you do not have permission to see it. ], errors: {} }
        error: not-found
feeds:
  tickets:
    title: Changed tickets of the project
    every: PT1M
    # Jira compares with minutes in the time zone of the account, in which it also writes `updated`. Each run starts two hours earlier, because
    # clocks go back in autumn. Tickets that did not change are recognised and not reported again.
    request:
      path: /search/jql
      query: |
        { jql: ("project = \"" + $parameters.project + "\"" + (if $cursor then " AND updated >= \"" +
            (($cursor[0:19] + "Z" | fromdateiso8601) - 7200 | todateiso8601 | .[0:16] | sub("T"; " ")) + "\"" else " AND statusCategory != Done" end) + " ORDER BY updated"),
          fields: "summary,status,updated", maxResults: 100, nextPageToken: $page }
    records: .issues[]
    next_page: .nextPageToken
    cursor: .fields.updated
    map: '{ id: .key, title: .fields.summary, status: .fields.status.name, open: (.fields.status.statusCategory.key != "done") }'
    emit: ticket.changed
    examples:
      - response:
          issues:
            - { id: '10000', key: ED-24, fields: { summary: Lift A stands still, updated: '2026-12-17T09:00:00.000+0100', status: { name: In Progress, statusCategory: { key: indeterminate } } } }
          isLast: true
        records: [ { id: ED-24, title: Lift A stands still, status: In Progress, open: true } ]
