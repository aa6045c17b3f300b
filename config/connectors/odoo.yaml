# ERP and HRMS: Odoo 19 and later, JSON-2 API (https://www.odoo.com/documentation/19.0/developer/reference/external_api.html).
# Ran against: recorded examples only.
# Secret: an API key; for employees, of a user with the right "Employees: Officer". It lasts three months at most: set `secret_expires`.
# Odoo Online offers the API only with the plan "Custom".
kind: connector
name: odoo
version: 4
title: Odoo
parameters:
  url: { title: 'Address of Odoo, e.g. https://example.odoo.com' }
  database: { title: 'Name of the database, if the server has several', optional: true }
authentication: { bearer: { use: key } }
base: '{url}/json/2'
headers: { x-odoo-database: '{database}' }
check: { method: POST, path: /res.users/context_get, body: '{}' }
check_passed: type == "object" and length > 0 and .error == null
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: E-mail address } } }
    # A person has one record in each company that has employed them. `%` and `_` would be wildcards.
    request:
      method: POST
      path: /hr.employee/search_read
      body: |
        { domain: [ [ "work_email", "=ilike", (.id | gsub("(?<sign>[\\\\%_])"; "\\" + .sign)) ] ], fields: [ "name", "work_email", "active" ],
          context: { active_test: false }, limit: 100 }
    idempotency: safe
    errors: [ { when: '$status == 200 and type != "array"', type: unexpected-response, message: The response is not a list. Check the address. } ]
    response: |
      [ .[] | select((.work_email // "" | ascii_downcase) == ($with.id | ascii_downcase)) | { active, name } ]
      | { id: $with.id } + (max_by(.active) // { active: false, name: null })
    examples:
      - with: { id: vera_v@example.com }
        request:
          body: { domain: [ [ work_email, '=ilike', 'vera\_v@example.com' ] ], fields: [ name, work_email, active ], context: { active_test: false }, limit: 100 }
        response: [ { id: 1, name: Vera Vogel, work_email: Vera_V@example.com, active: true }, { id: 9, name: Vera Vogel, work_email: vera_v@example.com, active: false } ]
        output: { id: vera_v@example.com, active: true, name: Vera Vogel }
      - { with: { id: nn@example.com }, response: [], output: { id: nn@example.com, active: false, name: null } }
  findOrder:
    title: Reads a purchase order, e.g. when a delivery arrives
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: 'e.g. P00012' } } }
    request:
      method: POST
      path: /purchase.order/search_read
      body: '{ domain: [ [ "name", "=", .id ] ], fields: [ "name", "partner_id", "state", "date_planned" ], limit: 1 }'
    idempotency: safe
    response: '.[0] | { id: .name, supplier: .partner_id[1], status: .state, expected: .date_planned }'
    errors: [ { when: '$status == 200 and . == []', type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: P00012 }
        request:
          method: POST
          url: https://system.example.com/json/2/purchase.order/search_read
          body: { domain: [ [ name, '=', P00012 ] ], fields: [ name, partner_id, state, date_planned ], limit: 1 }
        response: [ { id: 12, name: P00012, partner_id: [ 25, Vogel Lifts ], state: purchase, date_planned: '2026-12-18 11:00:00' } ]
        output: { id: P00012, supplier: Vogel Lifts, status: purchase, expected: '2026-12-18 11:00:00' }
      - { with: { id: P99999 }, response: [], error: not-found }
feeds:
  people:
    title: Employees
    every: PT5M
    # In the order of the ids: `$page` is the last one before the page. Archived employees are needed only if something has changed.
    # Each run starts 15 minutes earlier, for transactions that were not yet committed.
    request:
      method: POST
      path: /hr.employee/search_read
      body: |
        { domain: [ ($cursor | values | [ "write_date", ">=", (.[0:10] + "T" + .[11:19] + "Z" | fromdateiso8601 - 900 | strftime("%Y-%m-%d %H:%M:%S")) ]),
            ($page | values | [ "id", ">", . ]) ],
          fields: [ "name", "work_email", "work_phone", "department_id", "active", "write_date" ], context: { active_test: ($cursor == null) }, order: "id", limit: 500 }
    errors: [ { when: '$status == 200 and type != "array"', type: unexpected-response, message: The response is not a list. Check the address. } ]
    records: .[]
    key: .id
    next_page: 'if length == 500 then .[-1].id else null end'
    cursor: .write_date
    # Odoo writes `false` for an empty field.
    map: '{ id: (.work_email | if . then ascii_downcase else null end), name, contact: { email: .work_email, phone: (.work_phone // null) }, department: ((.department_id // [])[1]) }'
    deleted: .active == false
    missing: delete
    full_sync_every: P1D
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          - { id: 1, name: Vera Vogel, work_email: vera@example.com, work_phone: '+49 30 1', department_id: [ 3, Facility ], active: true, write_date: '2026-12-17 09:00:00' }
          - { id: 2, name: Tom Gone, work_email: false, work_phone: false, department_id: false, active: false, write_date: '2026-12-17 10:00:00' }
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: vera@example.com, phone: '+49 30 1' }, department: Facility }
          - null
