# Directory: people in Active Directory, over LDAP (https://learn.microsoft.com/openspecs/windows_protocols/ms-adts).
# Ran against: Samba 4.17.12 as a domain controller. End dates, keys and groups: a simulated directory only.
# The address starts with ldaps://, or with ldap:// for StartTLS. Without TLS, no password is sent. Name one domain controller: they count changes
# on their own. Secret: `username` is the account with its domain, e.g. spalla@example.com.
# Groups in groups count; the primary group, usually Domain Users, does not.
kind: connector
name: active-directory
version: 4
title: Active Directory
parameters:
  url: { title: 'Address of a domain controller, e.g. ldaps://dc1.example.com' }
  base: { title: 'Where the people are, e.g. ou=Staff,dc=example,dc=com' }
  filter: { title: Filter for the people, default: (&(objectCategory=person)(objectClass=user)) }
  id: { title: 'Attribute by which people log in to Spalla', default: userPrincipalName }
authentication: { basic: { use: login } }
base: '{url}'
check: { query: '{ base: $parameters.base, scope: "base", attributes: "objectClass" }' }
check_passed: (.entries? // []) != []
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, pattern: '^[^*()\\]+$' } } }
    request:
      query: |
        { base: $parameters.base, size: 10, attributes: [ "displayName", "userAccountControl", "accountExpires" ],
          filter: ("(&" + $parameters.filter + "(|(" + $parameters.id + "=" + .id + ")(mail=" + .id + ")))") }
    # Bit 2: the account is disabled. `accountExpires` counts 100 ns since 1601; 0 is never. A person whom the directory does not know is not active.
    response: |
      def has_ended: ((.userAccountControl // [ "0" ])[0] | tonumber / 2 | floor % 2) == 1
        or (.accountExpires[0] // "0" | . != "0" and tonumber / 10000000 - 11644473600 <= ($call.issuedAt | fromdate));
      { id: $with.id, name: .entries[0].displayName[0], active: any(.entries[]; has_ended | not) }
    examples:
      - with: { id: vera@example.com }
        response: { entries: [ { dn: 'CN=Vera Vogel,OU=Staff,DC=example,DC=com', displayName: [ Vera Vogel ], userAccountControl: [ '512' ] } ], next: null }
        output: { id: vera@example.com, name: Vera Vogel, active: true }
      - with: { id: tom@example.com }
        response: { entries: [ { dn: 'CN=Tom Gone,OU=Staff,DC=example,DC=com', displayName: [ Tom Gone ], userAccountControl: [ '514' ] } ], next: null }
        output: { id: tom@example.com, name: Tom Gone, active: false }
      - with: { id: cem@example.com }
        response: { entries: [ { displayName: [ Cem Expired ], userAccountControl: [ '512' ], accountExpires: [ '1' ] } ], next: null }
        output: { id: cem@example.com, name: Cem Expired, active: false }
feeds:
  people:
    title: People, with their groups and departments
    every: PT5M
    # An account expires without a change, so each run also asks for those that have expired in the last day.
    request:
      query: |
        def ticks: . + ($now | fromdate | floor) + 11644473600 | tostring + "0000000";
        ("(&(accountExpires>=" + (-86400 | ticks) + ")(accountExpires<=" + (0 | ticks) + "))") as $expired
        | { base: $parameters.base, page: $page, size: 500, groups: "(objectClass=group)",
          filter: ("(&" + $parameters.filter + "(" + $parameters.id + "=*)" + (if $cursor then "(|(whenChanged>=" + $cursor + ")" + $expired + ")" else "" end) + ")"),
          attributes: ([ $parameters.id, "cn", "displayName", "mail", "telephoneNumber", "department", "whenChanged", "userAccountControl", "accountExpires", "objectGUID" ] | unique) }
    records: .entries[]
    next_page: .next
    cursor: .whenChanged[0]
    key: .objectGUID[0]
    map: |
      if .userAccountControl then . else error("the login may not read userAccountControl, so a disabled account would count as active") end
      | { id: .[$parameters.id][0], name: ((.displayName // .cn)[0]), contact: { email: ((.mail // [ null ])[0]), phone: ((.telephoneNumber // [ null ])[0]) },
        formal_name: .cn[0], groups: (.groups // []) }
        + (if (.department // []) != [] then { department: .department[0] } else {} end)
    deleted: |
      ((.userAccountControl // [ "0" ])[0] | tonumber / 2 | floor % 2) == 1
        or (.accountExpires[0] // "0" | . != "0" and tonumber / 10000000 - 11644473600 <= ($now | fromdate))
    # Finds whoever was removed. A new group is not a change of the person in the directory either.
    full_sync_every: PT1H
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          entries:
            - dn: CN=Vera Vogel,OU=Staff,DC=example,DC=com
              cn: [ Vera Vogel ]
              userPrincipalName: [ vera@example.com ]
              mail: [ vera.vogel@example.com ]
              objectGUID: [ q83vEjRWeJCrze8SNFZ4kA== ]
              accountExpires: [ '9223372036854775807' ]
              groups: [ Guards ]
              department: [ Facility ]
              userAccountControl: [ '66048' ]
              whenChanged: [ 20261217090000.0Z ]
            - { dn: 'CN=Tom Gone,OU=Staff,DC=example,DC=com', cn: [ Tom Gone ], userPrincipalName: [ tom@example.com ], userAccountControl: [ '514' ], whenChanged: [ 20261217080000.0Z ] }
          next: null
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: vera.vogel@example.com, phone: null }, department: Facility, groups: [ Guards ] }
          - null
        cursor: 20261217090000.0Z
      # One expires at this moment, one a second later, one never, and the state of one is hidden.
      - now: '2026-01-01T00:00:00Z'
        response:
          entries:
            - { cn: [ A ], userPrincipalName: [ a@example.com ], userAccountControl: [ '512' ], accountExpires: [ '134116992000000000' ] }
            - { cn: [ B ], userPrincipalName: [ b@example.com ], userAccountControl: [ '512' ], accountExpires: [ '134116992010000000' ] }
            - { cn: [ C ], userPrincipalName: [ c@example.com ], userAccountControl: [ '512' ], accountExpires: [ '0' ] }
            - { cn: [ D ], userPrincipalName: [ d@example.com ] }
        records:
          - null
          - { id: b@example.com, name: B, contact: { email: null, phone: null }, groups: [] }
          - { id: c@example.com, name: C, contact: { email: null, phone: null }, groups: [] }
        skipped: 1
