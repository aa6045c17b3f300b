# Directory: people over LDAP, as OpenLDAP, 389 Directory Server and FreeIPA offer it. Active Directory has a connector of its own.
# Ran against: OpenLDAP 2.5.13.
# The address starts with ldaps://, or with ldap:// for StartTLS. Without TLS, no password is sent.
# Secret: `username` is the DN of an account that can read the people, e.g. uid=spalla,ou=services,dc=example,dc=com.
# OpenLDAP sends groups only with its overlay `memberof`.
kind: connector
name: ldap
version: 4
title: LDAP directory
parameters:
  url: { title: 'Address, e.g. ldaps://ldap.example.com' }
  base: { title: 'Where the people are, e.g. ou=people,dc=example,dc=com' }
  filter: { title: Filter for the people, default: (objectClass=inetOrgPerson) }
  id: { title: 'Attribute by which people log in to Spalla', default: mail }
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
        { base: $parameters.base, size: 10, filter: ("(&" + $parameters.filter + "(|(" + $parameters.id + "=" + .id + ")(mail=" + .id + ")))"),
          attributes: [ "cn", "displayName", "shadowExpire", "pwdEndTime", "krbPrincipalExpiration", "nsAccountLock", "pwdAccountLockedTime" ] }
    # A person whom the directory does not know is not active.
    response: |
      def has_ended: .pwdAccountLockedTime[0] == "000001010000Z" or (.nsAccountLock[0] // "" | ascii_downcase) == "true"
        or (.shadowExpire[0] // "0" | tonumber | . > 0 and . * 86400 <= ($call.issuedAt | fromdate))
        or any(.pwdEndTime[]?, .krbPrincipalExpiration[]?; . != "19700101000000Z" and .[0:14] <= ($call.issuedAt[0:19] | gsub("[-:T]"; "")));
      { id: $with.id, name: (.entries[0] | .displayName // .cn)[0], active: any(.entries[]; has_ended | not) }
    examples:
      - with: { id: vera@example.com }
        request: { query: { attributes: pwdAccountLockedTime, base: https://system.example.com, filter: '(&(objectClass=inetOrgPerson)(|(mail=vera@example.com)(mail=vera@example.com)))', size: '10' } }
        response: { entries: [ { dn: 'uid=vera,ou=people,dc=example,dc=com', cn: [ Vera Vogel ] } ], next: null }
        output: { id: vera@example.com, name: Vera Vogel, active: true }
      - { with: { id: nn@example.com }, response: { entries: [], next: null }, output: { id: nn@example.com, name: null, active: false } }
feeds:
  people:
    title: People, with their groups and departments
    every: PT5M
    request:
      query: |
        { base: $parameters.base, page: $page, size: 500, groups: "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames))",
          filter: ("(&" + $parameters.filter + (if $cursor then "(modifyTimestamp>=" + $cursor + ")" else "(" + $parameters.id + "=*)" end) + ")"),
          attributes: ([ $parameters.id, "cn", "displayName", "mail", "telephoneNumber", "departmentNumber", "modifyTimestamp", "entryUUID", "nsUniqueId",
            "shadowExpire", "pwdEndTime", "krbPrincipalExpiration", "nsAccountLock", "pwdAccountLockedTime" ] | unique) }
    records: .entries[]
    next_page: .next
    cursor: .modifyTimestamp[0]
    key: (.nsUniqueId // .entryUUID)[0]
    map: |
      { id: .[$parameters.id][0], name: ((.displayName // .cn)[0]), contact: { email: ((.mail // [ null ])[0]), phone: ((.telephoneNumber // [ null ])[0]) },
        formal_name: .cn[0], groups: (.groups // []) }
        + (if (.departmentNumber // []) != [] then { department: .departmentNumber[0] } else {} end)
    # Locked by an administrator: in OpenLDAP with `ppolicy`, in 389 Directory Server and FreeIPA. Or past its end date, which a full run finds.
    deleted: |
      .pwdAccountLockedTime[0] == "000001010000Z" or (.nsAccountLock[0] // "" | ascii_downcase) == "true"
        or (.shadowExpire[0] // "0" | tonumber | . > 0 and . * 86400 <= ($now | fromdate))
        or any(.pwdEndTime[]?, .krbPrincipalExpiration[]?; . != "19700101000000Z" and .[0:14] <= ($now[0:19] | gsub("[-:T]"; "")))
    # Finds whoever was removed. Many directories do not report a new group as a change of the person either.
    full_sync_every: PT1H
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          entries:
            - dn: uid=vera,ou=people,dc=example,dc=com
              cn: [ Vera Vogel ]
              mail: [ vera@example.com, vv@example.com ]
              groups: [ guards ]
              departmentNumber: [ Facility ]
              modifyTimestamp: [ 20261217090000Z ]
            - { dn: 'uid=tom,ou=people,dc=example,dc=com', cn: [ Tom Gone ], mail: [ tom@example.com ], modifyTimestamp: [ 20261217080000Z ], pwdAccountLockedTime: [ 000001010000Z ] }
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: vera@example.com, phone: null }, department: Facility, groups: [ guards ] }
          - null
        cursor: 20261217090000Z
      - now: '2026-01-01T00:00:00Z'
        response:
          entries:
            - { cn: [ A ], mail: [ a@example.com ], shadowExpire: [ '20454' ] }
            - { cn: [ B ], mail: [ b@example.com ], krbPrincipalExpiration: [ 20251231235959Z ] }
            - { cn: [ C ], entryUUID: [ 5b1e ], pwdEndTime: [ 20260101000000Z ] }
            - { cn: [ D ], mail: [ d@example.com ], shadowExpire: [ '-1' ], pwdEndTime: [ 20260101000001Z ] }
          next: 6f1c2a
        records: [ null, null, null, { id: d@example.com, name: D, contact: { email: d@example.com, phone: null }, groups: [] } ]
        next_page: 6f1c2a
