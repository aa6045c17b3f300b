# HRMS or directory: people over SCIM 2.0 (RFC 7644), as Okta, Workday, SAP and many others offer it.
# Ran against: scim2-server 0.8.3.
# Secret: a bearer token.
kind: connector
name: scim
version: 1
title: SCIM 2.0
parameters:
  url: { title: 'Address that ends before /Users' }
authentication: { bearer: { use: token } }
base: '{url}'
headers: { accept: application/scim+json }
check: { path: /Users, query: '{ count: 1 }' }
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, pattern: '^[^"\\]+$' } } }
    request: { path: /Users, query: '{ count: 1, filter: ("userName eq \"" + .id + "\"") }' }
    idempotency: safe
    # A person whom the system does not know is not active.
    response: '(.Resources // [])[0] | { id: $with.id, active: (. != null and .active != false), name: (.displayName // .name.formatted) }'
    examples:
      - with: { id: vera@example.com }
        request: { method: GET, url: 'https://system.example.com/Users', query: { count: '1', filter: 'userName eq "vera@example.com"' } }
        response: { totalResults: 1, Resources: [ { userName: vera@example.com, displayName: Vera Vogel, active: true } ] }
        output: { id: vera@example.com, active: true, name: Vera Vogel }
      - { with: { id: tom@example.com }, response: { totalResults: 1, Resources: [ { userName: tom@example.com, active: false } ] }, output: { id: tom@example.com, active: false, name: null } }
      - { with: { id: nn@example.com }, response: { totalResults: 0 }, output: { id: nn@example.com, active: false, name: null } }
feeds:
  people:
    title: People, with their groups
    every: PT5M
    request:
      path: /Users
      query: '{ count: 100, startIndex: ($page // 1) } + if $cursor then { filter: ("meta.lastModified ge \"" + $cursor + "\"") } else {} end'
    records: .Resources[]?
    next_page: scim
    cursor: .meta.lastModified
    map: '{ id: .userName, name: (.displayName // .name.formatted // ([ .name.givenName, .name.familyName ] | map(select(. != null)) | join(" "))), contact: { email: ((.emails // [])[0].value // null), phone: ((.phoneNumbers // [])[0].value // null) }, groups: [ (.groups // [])[] | .display // .value ] }'
    deleted: .active == false
    full_sync_every: P1D
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          totalResults: 2
          startIndex: 1
          itemsPerPage: 2
          Resources:
            - { userName: vera@example.com, displayName: Vera Vogel, active: true, emails: [ { value: vera@example.com } ], groups: [ { display: Facility } ], meta: { lastModified: '2026-12-17T09:00:00Z' } }
            - { userName: tom@example.com, active: false }
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: vera@example.com, phone: null }, groups: [ Facility ] }
          - null
