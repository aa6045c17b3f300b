# HRMS: Workday, Staffing REST API 7 (https://community.workday.com/sites/default/files/file-hosting/restapi/).
# Ran against: examples written from public clients of this API, not against Workday. Try it with a test tenant first.
# Secret: `client: { id: …, secret: … }` of an API client for integrations with the scope "Staffing", and the `refresh_token`, without expiry, of
# an integration system user with the domain "Worker Data: Public Worker Reports". Only public work addresses can be read.
# The supervisory organization of a person is their department, and its Workday ID their group. Prefer the ID under `roles`: it never changes.
kind: connector
name: workday
version: 2
title: Workday
parameters:
  url: { title: 'Address of the API server, e.g. https://wd3-services1.myworkday.com' }
  tenant: { title: Name of the tenant }
authentication:
  oauth2:
    use: client
    defaults: { authority: '{url}', endpoints: { token: '/ccx/oauth2/{tenant}/token' }, grant: refresh_token }
base: '{url}/ccx/api/staffing/v7/{tenant}'
headers: { accept: application/json }
limits: { timeout_ms: 60000 }
check: { path: /workers, query: '{ limit: 100 }' }
# Workday leaves out the workers and fields that the user may not see.
check_passed: any(.data[]; .person.email != null)
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: E-mail address } } }
    request: { path: /workers, query: '{ email: .id, limit: 100 }' }
    errors: [ { when: '$status == 200 and .total > 100', type: unexpected-response, message: This tenant does not search workers by their e-mail address. } ]
    response: |
      [ .data[] | select((.person.email // "" | ascii_downcase) == ($with.id | ascii_downcase)) ][0] | { id: $with.id, active: (. != null), name: .descriptor }
    examples:
      - with: { id: vera@example.com }
        request: { method: GET, query: { email: vera@example.com, limit: '100' } }
        response: { total: 1, data: [ { id: 7d1f0c5e9a2b4c6d8e0f1a2b3c4d5e6f, descriptor: Vera Vogel, person: { email: Vera@example.com } } ] }
        output: { id: vera@example.com, active: true, name: Vera Vogel }
      - { with: { id: nn@example.com }, response: { total: 0, data: [] }, output: { id: nn@example.com, active: false, name: null } }
feeds:
  people:
    title: Employees
    every: PT15M
    # Employees and contingent workers who are not terminated: whoever leaves is missing in the next run. The API cannot ask for changes only.
    request: { path: /workers, query: '{ limit: 100, offset: ($page // 0) }' }
    records: .data[]
    next_page: '(.data | length) as $count | (($page // 0) + $count) as $next | if $count == 100 or ($count > 0 and $next < .total) then $next else null end'
    key: .id
    map: |
      .primaryJob.supervisoryOrganization as $unit
      | { id: (.person.email | if . then ascii_downcase else null end), name: .descriptor, contact: (.person | { email, phone }),
          department: $unit.descriptor, groups: [ $unit.id | values ] }
    deleted: 'false'
    missing: delete
    full_sync_every: PT15M
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          total: 1
          data:
            - id: 7d1f0c5e9a2b4c6d8e0f1a2b3c4d5e6f
              descriptor: Vera Vogel
              workerId: '21001'
              person: { email: Vera@example.com, phone: '+49 30 1' }
              primaryJob: { businessTitle: Engineer, supervisoryOrganization: { id: a0b1c2d3e4f5061728394a5b6c7d8e9f, descriptor: Facility } }
        records:
          - id: vera@example.com
            name: Vera Vogel
            contact: { email: Vera@example.com, phone: '+49 30 1' }
            department: Facility
            groups: [ a0b1c2d3e4f5061728394a5b6c7d8e9f ]
