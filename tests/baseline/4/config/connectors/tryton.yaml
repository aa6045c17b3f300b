# ERP, employees and attendance: Tryton, user application `rest` (https://docs.tryton.org/latest/server/topics/user_application.html).
# Ran against: Tryton 8.2.5 with the modules `attendance` and `purchase`.
# Secret: the key of a user application `rest` that is validated. Its user needs the group "Attendance Administration" to record attendance.
kind: connector
name: tryton
version: 2
title: Tryton
parameters:
  url: { title: 'Address of the server, e.g. https://erp.example.com' }
  database: { title: Name of the database, default: tryton }
authentication: { bearer: { use: key } }
base: '{url}/{database}/rest/model'
headers: { accept: application/json }
check: { path: /party.party, query: '{ s: 1, f: "name" }' }
check_passed: type == "array"
# `d` is a filter and `o` an order, both as JSON in Base64. `f` are fields, `s` is the size of a page.
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: E-mail address } } }
    # Tryton finds only active employees. `%` and `_` would be wildcards.
    request:
      path: /company.employee
      query: |
        { d: ([ [ "party.contact_mechanisms.value", "ilike", (.id | gsub("(?<sign>[\\\\%_])"; "\\" + .sign)) ] ] | tojson | @base64),
          f: [ "active", "party.name", "party.email" ], s: 100 }
    errors: [ { when: '$status == 200 and type != "array"', type: unexpected-response, message: The response is not a list. Check the address. } ]
    response: |
      [ .[] | select((.party.email // "" | ascii_downcase) == ($with.id | ascii_downcase)) | { active, name: .party.name } ]
      | { id: $with.id } + (max_by(.active) // { active: false, name: null })
    examples:
      - with: { id: Anna@example.com }
        response: [ { id: 1, active: true, party: { id: 2, name: Anna Host, email: anna@example.com } } ]
        output: { id: Anna@example.com, active: true, name: Anna Host }
      - { with: { id: nn@example.com }, response: [], output: { id: nn@example.com, active: false, name: null } }
  findParty:
    title: Finds a business partner by its name, e.g. the company of a contractor
    with: { type: object, required: [ name ], additionalProperties: false, properties: { name: { type: string, minLength: 1 } } }
    request: { path: /party.party, query: '{ d: ([ [ "name", "=", .name ] ] | tojson | @base64), f: [ "name", "code" ], s: 1 }' }
    response: '.[0] | { id, name, code }'
    errors: [ { when: '$status == 200 and . == []', type: not-found } ]
    result: { type: object, properties: { id: { type: integer } } }
    examples:
      - with: { name: Vogel Lifts }
        request: { method: GET, url: https://system.example.com/tryton/rest/model/party.party }
        response: [ { __name__: party.party, id: 4, name: Vogel Lifts, code: '4' } ]
        output: { id: 4, name: Vogel Lifts, code: '4' }
      - { with: { name: Unknown }, response: [], error: not-found }
  createParty:
    title: Creates a business partner
    with: { type: object, required: [ name ], additionalProperties: false, properties: { name: { type: string, minLength: 1 } } }
    # Tryton accepts any number of partners with the same name. The identifier shows whether this one exists.
    request: { method: POST, path: /party.party, query: '{ f: "name" }', body: '{ name, identifiers: [ [ "create", [ { code: $call.key } ] ] ] }' }
    idempotency:
      lookup:
        request: { path: /party.party, query: '{ d: ([ [ "identifiers.code", "=", $call.key ] ] | tojson | @base64), f: "name", s: 1 }' }
        found: 'if type != "array" then error("the response is not a list") else .[0] end'
    response: '{ id }'
    result: { type: object, properties: { id: { type: integer } } }
    examples:
      - with: { name: Vogel Lifts }
        request:
          method: POST
          url: https://system.example.com/tryton/rest/model/party.party
          body: { name: Vogel Lifts, identifiers: [ [ create, [ { code: mesh.1-1 } ] ] ] }
        response: { __name__: party.party, id: 4, name: Vogel Lifts }
        output: { id: 4 }
  recordAttendance:
    title: Records that an employee has arrived or left
    with:
      type: object
      required: [ employee, direction, at ]
      additionalProperties: false
      properties:
        employee: { type: string, minLength: 1, description: E-mail address of the employee }
        direction: { enum: [ in, out ] }
        at: { type: string, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\.[0-9]+)?Z$' }
        date: { type: string, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}$', description: 'The working day, if it differs from that of `at` in UTC' }
    prepare:
      request:
        path: /company.employee
        query: '{ d: ([ [ "party.contact_mechanisms.value", "=", .employee ] ] | tojson | @base64), f: "company.id", s: 1 }'
      keep: '.body[0] | { employee_id: .id, company_id: .company.id }'
    request:
      method: POST
      path: /attendance.line
      query: '{ f: "type" }'
      body: |
        { employee: $prepared.employee_id, company: $prepared.company_id, type: .direction,
          at: (.at | { __class__: "datetime", year: (.[0:4] | tonumber), month: (.[5:7] | tonumber), day: (.[8:10] | tonumber),
            hour: (.[11:13] | tonumber), minute: (.[14:16] | tonumber), second: (.[17:19] | tonumber), microsecond: 0 }),
          date: ((.date // .at) | { __class__: "date", year: (.[0:4] | tonumber), month: (.[5:7] | tonumber), day: (.[8:10] | tonumber) }) }
    # An employee arrives or leaves only once in a second.
    idempotency:
      lookup:
        request:
          path: /attendance.line
          query: |
            { d: ([ [ "employee.party.contact_mechanisms.value", "=", .employee ], [ "type", "=", .direction ],
                [ "at", "=", (.at | { __class__: "datetime", year: (.[0:4] | tonumber), month: (.[5:7] | tonumber), day: (.[8:10] | tonumber),
                  hour: (.[11:13] | tonumber), minute: (.[14:16] | tonumber), second: (.[17:19] | tonumber), microsecond: 0 }) ] ] | tojson | @base64), f: "type", s: 1 }
        found: 'if type != "array" then error("the response is not a list") else .[0] end'
    response: '{ id }'
    errors: [ { when: '. == []', type: unknown-person } ]
    result: { type: object, properties: { id: { type: integer } } }
    examples:
      - with: { employee: anna@example.com, direction: in, at: '2026-12-17T08:00:05.123Z' }
        request:
          method: POST
          url: https://system.example.com/tryton/rest/model/attendance.line
          body:
            employee: 1
            company: 1
            type: in
            at: { __class__: datetime, year: 2026, month: 12, day: 17, hour: 8, minute: 0, second: 5, microsecond: 0 }
            date: { __class__: date, year: 2026, month: 12, day: 17 }
        prepare: { response: [ { __name__: company.employee, id: 1, company: { __name__: company.company, id: 1 } } ] }
        response: { __name__: attendance.line, id: 1, type: in }
        output: { id: 1 }
        lookup: { response: [ { __name__: attendance.line, id: 1, type: in } ], output: { id: 1 } }
      - { with: { employee: nn@example.com, direction: in, at: '2026-12-17T08:00:05Z' }, prepare: { response: [] }, error: unknown-person }
feeds:
  people:
    title: Employees
    every: PT5M
    # Tryton shows only active employees: whoever leaves is missing in the next run. `$page` is the last id before the page.
    request:
      path: /company.employee
      query: |
        { d: ([ if $page then [ "id", ">", $page ] else empty end ] | tojson | @base64), o: ([ [ "id", "ASC" ] ] | tojson | @base64), s: 500,
          f: [ "active", "party.name", "party.email", "party.phone", "company.rec_name" ] }
    errors: [ { when: '$status == 200 and type != "array"', type: unexpected-response, message: The response is not a list. Check the address. } ]
    records: .[]
    key: .id
    next_page: 'if length == 500 then .[-1].id else null end'
    map: |
      { id: (.party.email | if . then ascii_downcase else null end), name: .party.name, groups: [ .company.rec_name ],
        contact: { email: .party.email, phone: (.party.phone | if . == "" then null else . end) } }
    deleted: .active == false
    missing: delete
    full_sync_every: PT5M
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          - __name__: company.employee
            id: 1
            active: true
            company: { __name__: company.company, id: 1, rec_name: Example }
            party: { __name__: party.party, id: 2, name: Anna Host, email: anna@example.com, phone: '' }
        records: [ { id: anna@example.com, name: Anna Host, groups: [ Example ], contact: { email: anna@example.com, phone: null } } ]
