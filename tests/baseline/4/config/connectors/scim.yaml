# HRMS or directory: people from a SCIM 2.0 server (RFC 7644). Entra ID and Okta are clients: they send people to /scim/v2 of a gateway.
# Ran against: scim2-server 0.8.3.
# Secret: a bearer token.
kind: connector
name: scim
version: 2
title: SCIM 2.0
parameters:
  url: { title: 'Address that ends before /Users' }
authentication: { bearer: { use: token } }
base: '{url}'
headers: { accept: application/scim+json }
check: { path: /Users, query: '{ count: 1 }' }
errors:
  - { when: $status == 200 and (.totalResults? // .Resources? // null) == null, type: not-scim, message: The response is not a list of SCIM. Check the address. }
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, pattern: '^[^"\\\r\n]+$' } } }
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
    key: .id
    map: |
      def main: [ .[]? ] | map(select(.primary == true)) + map(select(.type == "work")) + . | .[0].value;
      { id: .userName, name: (.displayName // .name.formatted // ([ .name.givenName, .name.familyName ] | map(select(. != null)) | join(" "))),
        formal_name: (.name.formatted // ([ .name.givenName, .name.familyName | values ] | join(" "))),
        contact: { email: (.emails | main), phone: (.phoneNumbers | main) }, groups: [ (.groups // [])[] | .display // .value ] }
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
            - { userName: vera@example.com, displayName: Vera Vogel, active: true, emails: [ { type: home, value: vera@home.example }, { type: work, value: vera@example.com } ], groups: [ { display: Facility } ], meta: { lastModified: '2026-12-17T09:00:00Z' } }
            - { userName: tom@example.com, active: false }
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: vera@example.com, phone: null }, groups: [ Facility ] }
          - null
