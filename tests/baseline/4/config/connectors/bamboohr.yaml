# HRMS: BambooHR, list of employees (https://documentation.bamboohr.com/reference/list-employees).
# Ran against: recorded examples only.
# Secret: the user name is an API key, the password any text. Its owner must see the status, work e-mail address, department and hire date of all
# employees. New employees arrive on their hire date in UTC; if the key cannot see that date, as soon as they are entered.
kind: connector
name: bamboohr
version: 4
title: BambooHR
parameters:
  url: { title: 'Address of the account, e.g. https://example.bamboohr.com' }
authentication: { basic: { use: login } }
base: '{url}/api/v1'
headers: { accept: application/json }
limits: { timeout_ms: 30000 }
check: { path: /employees, query: '{ fields: "workEmail", "page[limit]": 50 }' }
check_passed: .data | type == "array"
# A field that the key may not see is null, like an empty one.
errors:
  - when: '$status == 200 and .data != [] and all(.data[]; .status == null or IN(._restrictedFields[]?; "workEmail"))'
    type: not-allowed
    message: Allow the owner of the API key to see the status and the work e-mail address of all employees.
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: E-mail address } } }
    # The filter also finds addresses that only contain this one.
    request: { path: /employees, query: '{ fields: "workEmail,hireDate", "filter[workEmail]": .id }' }
    response: |
      [ .data[] | select((.workEmail // "" | ascii_downcase) == ($with.id | ascii_downcase))
        | { active: (.status == "Active" and (.hireDate // "") <= $call.issuedAt[0:10]), name: ([ (.preferredName | select(. != "")) // .firstName, .lastName | values ] | join(" ")) } ]
      | { id: $with.id } + (max_by(.active) // { active: false, name: null })
    examples:
      - with: { id: vera@example.com }
        response:
          data:
            - { employeeId: '123', firstName: Vera, lastName: Vogel, status: Active, workEmail: Vera@example.com }
            - { employeeId: '17', firstName: Vera, lastName: Stein, status: Inactive, workEmail: vera@example.com }
        output: { id: vera@example.com, active: true, name: Vera Vogel }
      - with: { id: era@example.com }
        response: { data: [ { employeeId: '123', firstName: Vera, lastName: Vogel, status: Active, workEmail: vera@example.com } ] }
        output: { id: era@example.com, active: false, name: null }
feeds:
  people:
    title: Active employees
    every: PT5M
    request:
      path: /employees
      query: '{ fields: "workEmail,mobilePhone,workPhone,departmentName,hireDate", sort: "employeeId", "page[limit]": 1000, "page[after]": $page }'
    errors: [ { when: '$status == 400 and .error.code == "BadPage"', means: start-over } ]
    records: '.data[] | select(.status != "Active" or (.hireDate // "") <= $now[0:10])'
    next_page: .meta.page.nextCursor
    key: .employeeId
    map: |
      if .status == null then error("the API key may not see the status of this employee") else . end
      | { id: (.workEmail | if . then ascii_downcase else null end), name: ([ (.preferredName | select(. != "")) // .firstName, .lastName | values ] | join(" ")),
          formal_name: ([ .firstName, .lastName | values ] | join(" ")),
          contact: { email: .workEmail, phone: (.mobilePhone // .workPhone) }, department: .departmentName }
    deleted: .status != null and .status != "Active"
    full_sync_every: PT5M
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          data:
            - { employeeId: '123', firstName: Vera, lastName: Vogel, status: Active, hireDate: '2020-03-01', mobilePhone: '+49 170 1', workEmail: Vera@example.com, departmentName: Facility }
            - { employeeId: '124', firstName: Tom, lastName: Gone, status: Inactive, workEmail: null }
            - { employeeId: '125', firstName: Nina, lastName: Later, status: Active, hireDate: '2099-01-01', workEmail: nina@example.com }
          meta: { total: 3, page: { limit: 1000, nextCursor: null, prevCursor: null } }
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: Vera@example.com, phone: '+49 170 1' }, department: Facility }
          - null
      - { response: { data: [ { employeeId: '123', status: Active, workEmail: null, _restrictedFields: [ workEmail ] } ] }, error: not-allowed }
      - { status: 400, response: { error: { code: BadPage } }, error: start-over }
