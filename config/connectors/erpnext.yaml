# ERP and HRMS: ERPNext with Frappe HR, REST API (https://docs.frappe.io/framework/user/en/api/rest).
# Ran against: recorded examples only.
# Secret: `token: API_KEY:API_SECRET` of a user who can read employees and purchase orders. To record attendance, it needs the role "HR User".
kind: connector
name: erpnext
version: 4
title: ERPNext
parameters:
  url: { title: 'Address of the site, e.g. https://erp.example.com' }
authentication: { header: { use: key, name: authorization, prefix: 'token ' } }
base: '{url}/api'
headers: { accept: application/json }
check: { path: /method/frappe.auth.get_logged_user }
check_passed: .message | type == "string" and . != "Guest"
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: E-mail address } } }
    request:
      path: /resource/Employee
      query: '{ filters: ([ [ "company_email", "=", .id ] ] | tojson), fields: "[\"employee_name\",\"status\"]" }'
    response: '{ id: $with.id } + ([ .data[] | { active: (.status == "Active"), name: .employee_name } ] | max_by(.active) // { active: false, name: null })'
    examples:
      - with: { id: vera@example.com }
        response: { data: [ { employee_name: Vera Vogel, status: Active }, { employee_name: Vera Stein, status: Left } ] }
        output: { id: vera@example.com, active: true, name: Vera Vogel }
      - { with: { id: tom@example.com }, response: { data: [ { employee_name: Tom, status: Suspended } ] }, output: { id: tom@example.com, active: false, name: Tom } }
      - { with: { id: nn@example.com }, response: { data: [] }, output: { id: nn@example.com, active: false, name: null } }
  findEmployee:
    title: Finds the number of an employee
    with: { type: object, required: [ email ], additionalProperties: false, properties: { email: { type: string, minLength: 1 } } }
    request:
      path: /resource/Employee
      query: '{ filters: ([ [ "company_email", "=", .email ] ] | tojson), fields: "[\"name\",\"employee_name\",\"status\"]" }'
    # Who was hired again has several records.
    response: '.data | max_by(.status == "Active") | { id: .name, name: .employee_name, active: (.status == "Active") }'
    errors: [ { when: '$status == 200 and .data == []', type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { email: vera@example.com }
        request: { method: GET, url: https://system.example.com/api/resource/Employee }
        response: { data: [ { name: HR-EMP-00000, employee_name: Vera Vogel, status: Left }, { name: HR-EMP-00001, employee_name: Vera Vogel, status: Active } ] }
        output: { id: HR-EMP-00001, name: Vera Vogel, active: true }
      - { with: { email: unknown@example.com }, response: { data: [] }, error: not-found }
  findOrder:
    title: Reads a purchase order, e.g. when a delivery arrives
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1 } } }
    request: { path: '/resource/Purchase%20Order/{id}' }
    response: '.data | { id: .name, supplier, supplierName: .supplier_name, status, expected: .schedule_date, items: [ .items[] | { code: .item_code, name: .item_name, quantity: .qty } ] }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: PUR-ORD-2026-00001 }
        request: { method: GET, url: https://system.example.com/api/resource/Purchase%20Order/PUR-ORD-2026-00001 }
        response:
          data:
            name: PUR-ORD-2026-00001
            supplier: Vogel Lifts
            supplier_name: Vogel Lifts GmbH
            status: To Receive and Bill
            schedule_date: '2026-12-18'
            items: [ { item_code: ROPE-8, item_name: Lift rope 8 mm, qty: 2.0, rate: 120.0 } ]
        output:
          id: PUR-ORD-2026-00001
          supplier: Vogel Lifts
          supplierName: Vogel Lifts GmbH
          status: To Receive and Bill
          expected: '2026-12-18'
          items: [ { code: ROPE-8, name: Lift rope 8 mm, quantity: 2.0 } ]
      - { with: { id: PUR-1 }, status: 404, response: { exc_type: DoesNotExistError }, error: not-found }
  recordAttendance:
    title: Records that an employee has arrived or left
    with:
      type: object
      required: [ employee, direction, at ]
      additionalProperties: false
      properties:
        employee: { type: string, minLength: 1, description: 'Number of the employee, e.g. HR-EMP-00001' }
        direction: { enum: [ in, out ] }
        at: { type: string, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]{2}:[0-9]{2}:[0-9]{2}$', description: Local time of the site }
        place: { type: string }
        latitude: { type: number, minimum: -90, maximum: 90, description: Required if geolocation tracking is on }
        longitude: { type: number, minimum: -180, maximum: 180 }
    request:
      method: POST
      path: /resource/Employee%20Checkin
      body: |
        { employee, log_type: (.direction | ascii_upcase), time: .at, device_id: (.place // "Spalla"), latitude, longitude } | with_entries(select(.value != null))
    # ERPNext refuses a second entry with the same employee, time and direction.
    idempotency:
      lookup:
        request:
          path: /resource/Employee%20Checkin
          query: '{ filters: ([ [ "employee", "=", .employee ], [ "time", "=", .at ], [ "log_type", "=", (.direction | ascii_upcase) ] ] | tojson) }'
        found: '[ .data[] | { data: . } ][0]'
    response: '{ id: .data.name }'
    errors:
      - { when: '$status == 417 and (tostring | contains("same timestamp"))', type: duplicate }
      - { when: $status == 417, type: not-accepted }
      - when: '$status == 200 and (.data.time // $with.at)[0:19] != $with.at'
        type: wrong-time
        message: ERPNext has recorded its own time instead. Correct the entry, and give the user the role "HR User".
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { employee: HR-EMP-00001, direction: in, at: '2026-12-17 09:00:00', place: hq }
        request:
          method: POST
          url: https://system.example.com/api/resource/Employee%20Checkin
          body: { employee: HR-EMP-00001, log_type: IN, time: '2026-12-17 09:00:00', device_id: hq }
        response: { data: { name: EMP-CKIN-12-2026-000001, employee: HR-EMP-00001, log_type: IN, time: '2026-12-17 09:00:00' } }
        output: { id: EMP-CKIN-12-2026-000001 }
      - with: { employee: HR-EMP-00001, direction: in, at: '2026-12-17 09:00:00', latitude: 52.5, longitude: 13.4 }
        request: { body: { employee: HR-EMP-00001, log_type: IN, time: '2026-12-17 09:00:00', device_id: Spalla, latitude: 52.5, longitude: 13.4 } }
        response: { data: { name: EMP-CKIN-12-2026-000002, time: '2026-12-17 11:30:12.5' } }
        error: wrong-time
      - with: { employee: HR-EMP-00001, direction: in, at: '2026-12-17 09:00:00' }
        status: 417
        response: { exc_type: ValidationError, exception: This employee already has a log with the same timestamp. }
        error: duplicate
      - { with: { employee: HR-EMP-00001, direction: in, at: '2026-12-17 09:00:00' }, status: 417, response: { exc_type: InactiveEmployeeStatusError }, error: not-accepted }
feeds:
  people:
    title: Employees
    every: PT5M
    # In the order of the employee numbers: `$page` is the last one before the page. Times are local, so each run reads the changes of the whole day:
    # clocks go back in autumn.
    request:
      path: /resource/Employee
      query: |
        { fields: "[\"name\",\"employee_name\",\"company_email\",\"cell_number\",\"department\",\"status\",\"modified\"]",
          filters: ([ (if $cursor then [ "modified", ">=", $cursor[0:10] ] else [ "status", "=", "Active" ] end), (if $page then [ "name", ">", $page ] else empty end) ] | tojson),
          order_by: "name asc", limit_page_length: 500 }
    records: .data[]
    key: .name
    next_page: 'if (.data | length) == 500 then .data[-1].name else null end'
    cursor: .modified
    map: '{ id: (.company_email | if . then ascii_downcase else null end), name: .employee_name, contact: { email: .company_email, phone: .cell_number }, department }'
    deleted: .status != "Active"
    full_sync_every: P1D
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          data:
            - { name: HR-EMP-00001, employee_name: Vera Vogel, company_email: vera@example.com, cell_number: null, department: Facility - E, status: Active, modified: '2026-12-17 09:00:00.123456' }
            - { name: HR-EMP-00002, employee_name: Tom Gone, company_email: null, cell_number: null, department: null, status: Left, modified: '2026-12-17 10:00:00.123456' }
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: vera@example.com, phone: null }, department: Facility - E }
          - null
