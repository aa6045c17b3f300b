# Ticketing: ServiceNow, Table API (https://www.servicenow.com/docs/r/api-reference/rest-apis/c_TableAPI.html).
# Ran against: recorded examples only.
# Secret: `client: { id: …, secret: … }` of an OAuth client whose application user has the role `itil`. User name and password of such a user
# work too, but new instances restrict them. Set the time zone of the user to UTC: whether queries depend on it is not established.
kind: connector
name: servicenow
version: 2
title: ServiceNow
parameters:
  url: { title: 'Address of the instance, e.g. https://example.service-now.com' }
  close_code: { title: Resolution code of closed incidents, default: Solution provided }
  filter: { title: 'Read only these incidents (encoded query), e.g. category=hardware', optional: true }
logins:
  - title: OAuth client
    authentication: { oauth2: { use: client, defaults: { authority: '{url}', endpoints: { token: /oauth_token.do } } } }
  - { title: User name and password, authentication: { basic: { use: login } } }
base: '{url}/api/now/table'
headers: { accept: application/json }
check: { path: /incident, query: '{ sysparm_limit: 1, sysparm_fields: "sys_id" }' }
check_passed: .result | type == "array"
# A transaction that takes too long is cancelled after the status and a part of the result were sent.
errors: [ { when: '$status < 300 and .status == "failure"', means: unknown-outcome } ]
operations:
  create:
    title: Creates an incident
    with:
      type: object
      required: [ title ]
      additionalProperties: false
      properties:
        title: { type: string, minLength: 1, maxLength: 160 }
        text: { type: string }
        urgency: { type: integer, minimum: 1, maximum: 3, description: 1 is the highest }
    request:
      method: POST
      path: /incident
      query: '{ sysparm_fields: "sys_id,number" }'
      # `correlation_id` is the field for the number of a record in another system.
      body: '{ short_description: .title, description: (.text // ""), urgency: ((.urgency // 3) | tostring), correlation_id: $call.key, correlation_display: "Spalla" }'
    # ServiceNow ignores parts of a query that it does not understand, so the result is compared.
    idempotency:
      lookup:
        request: { path: /incident, query: '{ sysparm_query: ("correlation_id=" + $call.key), sysparm_fields: "sys_id,number,correlation_id", sysparm_limit: 1 }' }
        found: '[ .result[] | select(.correlation_id == $call.key) ][0] | if . then { result: . } else null end'
    response: '{ id: .result.sys_id, number: .result.number }'
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { title: Lift A stands still, urgency: 2 }
        request:
          method: POST
          url: https://system.example.com/api/now/table/incident
          body: { short_description: Lift A stands still, description: '', urgency: '2', correlation_id: mesh.1-1, correlation_display: Spalla }
        status: 201
        response: { result: { sys_id: c537bae64f411200adf9f8e18110c76e, number: INC0010002 } }
        output: { id: c537bae64f411200adf9f8e18110c76e, number: INC0010002 }
  close:
    title: Resolves an incident
    with:
      type: object
      required: [ id ]
      additionalProperties: false
      properties: { id: { type: string, pattern: '^[0-9a-f]{32}$' }, text: { type: string } }
    # 6: Resolved, 7: Closed, 8: Canceled. The instance requires a code and a note with the state.
    prepare:
      request: { path: '/incident/{id}', query: '{ sysparm_fields: "sys_id,number,state" }' }
      keep: '.body | { result }'
      done: '.result | if .state | IN("6", "7", "8") then { id: .sys_id, number } else null end'
    request:
      method: PATCH
      path: '/incident/{id}'
      query: '{ sysparm_fields: "sys_id,number,state" }'
      body: '{ state: "6", close_code: $parameters.close_code, close_notes: (.text // "Reported as solved by Spalla") }'
    idempotency: safe
    response: '{ id: .result.sys_id, number: .result.number }'
    errors:
      - { when: $status == 404, type: not-found }
      - when: '$status == 200 and $prepared != null and (.result.state // "6" | IN("6", "7") | not)'
        type: not-accepted
        message: The incident is still open. Allow the user to write its state.
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: c537bae64f411200adf9f8e18110c76e }
        request:
          method: PATCH
          url: https://system.example.com/api/now/table/incident/c537bae64f411200adf9f8e18110c76e
          body: { state: '6', close_code: Solution provided, close_notes: Reported as solved by Spalla }
        prepare: { response: { result: { sys_id: c537bae64f411200adf9f8e18110c76e, number: INC0010002, state: '2' } } }
        response: { result: { sys_id: c537bae64f411200adf9f8e18110c76e, number: INC0010002, state: '6' } }
        output: { id: c537bae64f411200adf9f8e18110c76e, number: INC0010002 }
      - with: { id: '00000000000000000000000000000000' }
        status: 404
        response: { error: { message: No Record found, detail: Record doesn't exist or ACL restricts the record retrieval }, status: failure }
        error: not-found
      - with: { id: c537bae64f411200adf9f8e18110c76e }
        prepare: { response: { result: { sys_id: c537bae64f411200adf9f8e18110c76e, number: INC0010002, state: '7' } } }
        output: { id: c537bae64f411200adf9f8e18110c76e, number: INC0010002 }
      - with: { id: c537bae64f411200adf9f8e18110c76e }
        prepare: { response: { result: { state: '2' } } }
        response: { result: { state: '2' } }
        error: not-accepted
feeds:
  tickets:
    title: Changed incidents
    every: PT1M
    # The feed knows the active incidents and those of the last 30 days. Pages follow `sys_id`, because any number of incidents can have the same
    # time. Each run starts 15 minutes earlier, for what changed while the last one read its pages.
    request:
      path: /incident
      query: |
        def seconds: .[0:10] + "T" + .[11:19] + "Z" | fromdateiso8601;
        ([ ($cursor | values | seconds - 900), ($now | seconds - 30 * 86400) ] | max | strftime("%Y-%m-%d %H:%M:%S")) as $from
        | { sysparm_query: ([ (if $cursor then "" else "active=true^OR" end) + "sys_updated_on>=" + $from, ($page.after | values | "sys_id>" + .),
              ($parameters.filter | values | if test("\\^NQ|ORDERBY") then error("remove ^NQ and ORDERBY from the parameter `filter`") else . end),
              "ORDERBYsys_id" ] | join("^")),
            sysparm_fields: "sys_id,number,short_description,state,active,sys_updated_on", sysparm_limit: 500, sysparm_offset: $page.skip }
    records: .result[]
    # Access rules remove records after the limit was applied: a short page, or an empty one, need not be the last.
    next_page: |
      (($page.skip // 0) + 500) as $read | ($headers["x-total-count"] | if . then tonumber else null end) as $total
      | if $total and $total <= $read then null elif .result != [] then { after: .result[-1].sys_id }
        elif $total then { after: $page.after, skip: $read } else null end
    cursor: .sys_updated_on
    map: '{ id: .sys_id, number, title: .short_description, status: .state, open: (.active == "true" and .state != "6") }'
    full_sync_every: P1D
    missing: forget
    emit: ticket.changed
    examples:
      - response:
          result:
            - { sys_id: c537bae64f411200adf9f8e18110c76e, number: INC0010002, short_description: Lift A stands still, state: '1', active: 'true', sys_updated_on: '2026-12-17 09:00:00' }
        records: [ { id: c537bae64f411200adf9f8e18110c76e, number: INC0010002, title: Lift A stands still, status: '1', open: true } ]
      - headers: { x-total-count: '900' }
        response: { result: [ { sys_id: d1, number: INC0010003, short_description: Door, state: '6', active: 'true', sys_updated_on: '2026-12-17 09:00:00' } ] }
        records: [ { id: d1, number: INC0010003, title: Door, status: '6', open: false } ]
        next_page: { after: d1 }
      - { headers: { x-total-count: '900' }, response: { result: [] }, records: [], next_page: { after: null, skip: 500 } }
      - response: { result: [ '' ], error: { message: 'Transaction cancelled: maximum execution time exceeded' }, status: failure }
        error: unknown-outcome
