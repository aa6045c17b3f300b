# Ticketing: ServiceNow, Table API (https://www.servicenow.com/docs/r/api-reference/rest-apis/c_TableAPI.html).
# Ran against: recorded examples only.
# Secret: user name and password of an integration user with the roles `itil` and `web_service_admin`.
kind: connector
name: servicenow
version: 1
title: ServiceNow
parameters:
  url: { title: 'Address of the instance, e.g. https://example.service-now.com' }
  close_code: { title: Resolution code of closed incidents, default: Solution provided }
authentication: { basic: { use: login } }
base: '{url}/api/now/table'
headers: { accept: application/json }
check: { path: /incident, query: '{ sysparm_limit: 1, sysparm_fields: "sys_id" }' }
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
    # 6: Resolved. The instance requires a code and a note with it.
    request:
      method: PATCH
      path: '/incident/{id}'
      query: '{ sysparm_fields: "sys_id,number" }'
      body: '{ state: "6", close_code: $parameters.close_code, close_notes: (.text // "Reported as solved by Spalla") }'
    idempotency: safe
    response: '{ id: .result.sys_id, number: .result.number }'
    errors: [ { when: $status == 404, type: not-found } ]
    examples:
      - with: { id: c537bae64f411200adf9f8e18110c76e }
        request:
          method: PATCH
          url: https://system.example.com/api/now/table/incident/c537bae64f411200adf9f8e18110c76e
          body: { state: '6', close_code: Solution provided, close_notes: Reported as solved by Spalla }
        response: { result: { sys_id: c537bae64f411200adf9f8e18110c76e, number: INC0010002 } }
        output: { id: c537bae64f411200adf9f8e18110c76e, number: INC0010002 }
      - with: { id: '00000000000000000000000000000000' }
        status: 404
        response: { error: { message: No Record found, detail: Record doesn't exist or ACL restricts the record retrieval }, status: failure }
        error: not-found
feeds:
  tickets:
    title: Changed incidents
    every: PT1M
    # Times are UTC in both directions. The first run reads the open incidents. A page starts with the time of the last record before it.
    request:
      path: /incident
      query: |
        { sysparm_query: ((($page // $cursor) as $from | if $from then "sys_updated_on>=" + $from else "active=true" end) + "^ORDERBYsys_updated_on"),
          sysparm_fields: "sys_id,number,short_description,state,active,sys_updated_on", sysparm_limit: 500 }
    records: .result[]
    next_page: 'if (.result | length) == 500 then .result[-1].sys_updated_on else null end'
    cursor: .sys_updated_on
    map: '{ id: .sys_id, number, title: .short_description, status: .state, open: (.active == "true") }'
    emit: ticket.changed
    examples:
      - response:
          result:
            - { sys_id: c537bae64f411200adf9f8e18110c76e, number: INC0010002, short_description: Lift A stands still, state: '1', active: 'true', sys_updated_on: '2026-12-17 09:00:00' }
        records: [ { id: c537bae64f411200adf9f8e18110c76e, number: INC0010002, title: Lift A stands still, status: '1', open: true } ]
