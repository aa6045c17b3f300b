# Ticketing: Jira Cloud, REST API 3 (https://developer.atlassian.com/cloud/jira/platform/rest/v3/).
# Ran against: recorded examples only.
# Secret: the user name is the e-mail address of the account, the password an API token. It lasts a year at most: set `secret_expires`.
# A token with scopes (read:jira-user, read:jira-work, write:jira-work) works only at https://api.atlassian.com/ex/jira/CLOUD_ID: write that
# into `url`, and the address of the site into `site`.
kind: connector
name: jira
version: 2
title: Jira Cloud
parameters:
  url: { title: 'Address of the site, e.g. https://example.atlassian.net' }
  project: { title: Key of the project for new tickets, example: ED }
  type: { title: Type of new tickets, default: Task }
  done_status: { title: 'Status of closed tickets, if the workflow has several', optional: true }
  resolution: { title: 'Resolution of closed tickets, if the workflow asks for one', optional: true }
  filter: { title: 'Read only these tickets (JQL), e.g. component = Doors', optional: true }
  site: { title: 'Address for links to tickets, if it differs', optional: true }
authentication: { basic: { use: login } }
base: '{url}/rest/api/3'
headers: { accept: application/json }
check: { path: /myself }
check_passed: .accountId != null
# With a token that has expired, a search is anonymous: it succeeds, and finds nothing.
errors: [ { when: '$headers["x-seraph-loginreason"] // "" | test("AUTHENTICATED_FAILED|AUTHENTICATION_DENIED")', means: login-refused } ]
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
      # Neither a summary nor a text node can have line breaks. The label identifies the ticket if the response is lost.
      body: |
        { fields: { project: { key: $parameters.project }, issuetype: { name: $parameters.type }, labels: [ $call.key ],
          summary: (.title | gsub("[\r\n]+"; " ")),
          description: { type: "doc", version: 1,
            content: [ .text // .title | split("\n")[] | split("\r")[] | select(. != "") | { type: "paragraph", content: [ { type: "text", text: . } ] } ] } } }
    # A search finds a new ticket after a few seconds, rarely after minutes.
    idempotency:
      lookup:
        request: { path: /search/jql, query: '{ jql: ("labels = \"" + $call.key + "\""), fields: "labels", maxResults: 1 }' }
        found: '[ .issues[] | select(.fields.labels | index($call.key)) ][0]'
        settle: PT2M
    response: '{ id: .key, url: (($parameters.site // $parameters.url) + "/browse/" + .key) }'
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { title: "Lift A\nstands still", text: "Two people\r\n\r\nare inside" }
        request:
          method: POST
          url: https://system.example.com/rest/api/3/issue
          body:
            fields:
              project: { key: ED }
              issuetype: { name: Task }
              labels: [ mesh.1-1 ]
              summary: Lift A stands still
              description:
                type: doc
                version: 1
                content: [ { type: paragraph, content: [ { type: text, text: Two people } ] }, { type: paragraph, content: [ { type: text, text: are inside } ] } ]
        status: 201
        response: { id: '10000', key: ED-24, self: https://system.example.com/rest/api/3/issue/10000 }
        output: { id: ED-24, url: https://system.example.com/browse/ED-24 }
  close:
    title: Moves a ticket to its end
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: '^[A-Z][A-Z0-9_]*-[0-9]+$' } } }
    prepare:
      request: { path: '/issue/{id}', query: '{ fields: "status", expand: "transitions" }' }
      keep: |
        .body | { key, category: .fields.status.statusCategory.key,
          ends: [ .transitions[] | select(.to.statusCategory.key == "done") | { id, name, status: .to.name } ] }
      done: 'if .category == "done" then { id: $with.id } else null end'
    # The category "done" also has the statuses of work that was not done. If the names leave a doubt, the connection must state the status.
    request:
      method: POST
      path: '/issue/{id}/transitions'
      body: |
        def gives_up: .name + " " + .status | ascii_downcase | test("cancel|declin|reject|won.?t|not |dupli|invalid|obsolete|abandon|withdraw|fail|abbr|abge[bl]|ablehn|storn|verw[eo]rf|annul");
        def named($names): map(select(.status | ascii_downcase | IN($names[])))[0];
        ($prepared.ends | if $parameters.done_status then sort_by(gives_up) | named([ $parameters.done_status | ascii_downcase ])
          else map(select(gives_up | not))
            | named([ "done", "resolved", "completed", "fertig", "erledigt", "gelöst" ]) // named([ "closed", "geschlossen" ]) // (select(length == 1) | .[0]) end)
        // error("no transition clearly finishes the ticket; set the parameter `done_status`. It can reach: " + ($prepared.ends | map(.status) | tojson))
        | { transition: { id } } + if $parameters.resolution then { fields: { resolution: { name: $parameters.resolution } } } else {} end
    idempotency:
      lookup:
        request: { path: '/issue/{id}', query: '{ fields: "status" }' }
        found: 'if (.fields.status.statusCategory.key // error("the response has no status")) == "done" then { key } else null end'
    response: '{ id: (if $status == 204 then $with.id else .key end) }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: ED-24 }
        request:
          method: POST
          url: https://system.example.com/rest/api/3/issue/ED-24/transitions
          body: { transition: { id: '31' } }
        prepare:
          response:
            key: ED-24
            fields: { status: { statusCategory: { key: new } } }
            transitions:
              - { id: '11', name: Cancel request, to: { name: Canceled, statusCategory: { key: done } } }
              - { id: '12', name: Won't do, to: { name: Done, statusCategory: { key: done } } }
              - { id: '21', name: Start, to: { name: In Progress, statusCategory: { key: indeterminate } } }
              - { id: '31', name: Resolve, to: { name: Resolved, statusCategory: { key: done } } }
        status: 204
        output: { id: ED-24 }
        lookup: { response: { key: ED-24, fields: { status: { statusCategory: { key: indeterminate } } } } }
      - with: { id: ED-25 }
        prepare: { response: { key: ED-25, fields: { status: { statusCategory: { key: done } } }, transitions: [] } }
        output: { id: ED-25 }
      - with: { id: ED-99 }
        prepare: { status: 404, response: { errorMessages: [ Issue does not exist or you do not have permission to see it. ], errors: {} } }
        error: not-found
feeds:
  tickets:
    title: Changed tickets of the project
    every: PT1M
    # The feed knows the open tickets and those of the last 30 days. JQL reads a date in the zone of the account, but milliseconds in UTC. Each
    # run starts 15 minutes earlier, because the search index is late.
    request:
      path: /search/jql
      query: |
        ([ ($cursor // 0) - 900, ($now[0:19] + "Z" | fromdateiso8601) - 30 * 86400 ] | "updated >= \(max * 1000)") as $changed
        | { jql: ([ "project = " + ($parameters.project | tojson), if $cursor then $changed else "(statusCategory != Done OR \($changed))" end,
              ($parameters.filter | values | "(\(.))") ] | join(" AND ") + " ORDER BY key"),
            fields: "summary,status,updated", maxResults: 100, nextPageToken: $page }
    records: .issues[]
    next_page: 'if .isLast then null else .nextPageToken end'
    cursor: |
      .fields.updated | (.[0:19] + "Z" | fromdateiso8601)
        - (if endswith("Z") then 0 else ((.[-4:-2] | tonumber) * 3600 + (.[-2:] | tonumber) * 60) * (if .[-5:-4] == "-" then -1 else 1 end) end)
    map: '{ id: .key, title: .fields.summary, status: .fields.status.name, open: (.fields.status.statusCategory.key != "done") }'
    full_sync_every: P1D
    missing: forget
    emit: ticket.changed
    examples:
      - response:
          issues:
            - { id: '10000', key: ED-24, fields: { summary: Lift A stands still, updated: '2026-12-17T09:00:00.000+0100', status: { name: In Progress, statusCategory: { key: indeterminate } } } }
          isLast: true
        records: [ { id: ED-24, title: Lift A stands still, status: In Progress, open: true } ]
        cursor: 1797494400
      - { headers: { x-seraph-loginreason: AUTHENTICATED_FAILED }, response: { issues: [], isLast: true }, error: login-refused }
      - given: { cursor: 1767225000 }
        request: { query: { jql: project = "ED" AND updated >= 1767224100000 ORDER BY key, fields: 'summary,status,updated', maxResults: '100' } }
        response: { issues: [], isLast: true }
