# HRMS: SAP SuccessFactors, OData 2, entity `User` (https://help.sap.com/docs/successfactors-platform/sap-successfactors-api-reference-guide-odata-v2/user).
# Ran against: recorded examples only.
# SuccessFactors recognises Spalla by a certificate: set `client_certificate` in the connection, assign the certificate to a user with permission to
# read employees (Security Center, X.509 Public Certificate Mapping), and use the address of the certificate server of your data center.
# Or register an OAuth client, and use the ordinary API server. Secret: `username` (the id of that user) and `client: { id: API_KEY, key: PEM }`.
# Both logins need `company`.
kind: connector
name: successfactors
version: 4
title: SAP SuccessFactors
parameters:
  url: { title: 'Address of the certificate server, e.g. https://api012.cert.successfactors.com' }
  company: { title: 'Company ID, as on the login page', optional: true }
logins:
  - { title: Client certificate }
  - title: OAuth client
    authentication:
      oauth2:
        use: client
        defaults:
          authority: '{url}'
          endpoints: { token: /oauth/token }
          grant: urn:ietf:params:oauth:grant-type:saml2-bearer
          assertion: { audience: www.successfactors.com, issuer: www.successfactors.com }
          request: { fields: { company_id: '{company}' } }
base: '{url}/odata/v2'
headers: { accept: application/json, successfactors-companyid: '{company}' }
check: { path: /User, query: '{ "$top": 1, "$select": "userId", "$format": "json" }' }
check_passed: .d.results | type == "array"
errors: [ { when: $status == 401 and $parameters.company == null, type: no-company, message: Set the parameter `company` of the connection. } ]
operations:
  findPerson:
    title: Finds out whether a person still works here
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, minLength: 1, description: E-mail address } } }
    # Filters distinguish upper and lower case. The status `T` is that of external users.
    request:
      path: /User
      query: |
        { "$format": "json", "$select": "userId,email,defaultFullName,status",
          "$filter": ("status in 't','f' and tolower(email) eq '" + (.id | ascii_downcase | gsub("'"; "''")) + "'") }
    response: |
      [ .d.results[] | select((.email // "" | ascii_downcase) == ($with.id | ascii_downcase)) | { active: (.status | IN("t", "active")), name: .defaultFullName } ]
      | { id: $with.id } + (max_by(.active) // { active: false, name: null })
    examples:
      - with: { id: Vera.O'Neil@example.com }
        request:
          query: { $format: json, $select: 'userId,email,defaultFullName,status', $filter: "status in 't','f' and tolower(email) eq 'vera.o''neil@example.com'" }
        response:
          d:
            results:
              - { userId: '103', email: vera.o'neil@example.com, defaultFullName: Vera O'Neil, status: t }
              - { userId: '17', email: vera.o'neil@example.com, defaultFullName: Vera O'Neil, status: f }
        output: { id: Vera.O'Neil@example.com, active: true, name: Vera O'Neil }
      - { with: { id: nn@example.com }, response: { d: { results: [] } }, output: { id: nn@example.com, active: false, name: null } }
feeds:
  people:
    title: Employees
    every: PT5M
    # Without this filter, inactive employees are left out. They are needed only if something has changed.
    # Each run starts 15 minutes earlier, for imports that were not yet committed.
    request:
      path: /User
      query: |
        { "$format": "json", "$select": "userId,email,defaultFullName,businessPhone,department,status,lastModifiedDateTime", customPageSize: 500, paging: "snapshot",
          "$filter": (if $cursor then "status in 't','f' and lastModifiedDateTime ge datetimeoffset'" + ($cursor | fromdateiso8601 - 900 | todateiso8601) + "'"
            else "status eq 't'" end) }
    records: .d.results[]
    key: .userId
    # The address of the next page can name another server, which knows no certificates.
    next_page: 'if .d.__next then $parameters.url + (.d.__next | sub("^https?://[^/]+"; "")) else null end'
    # `/Date(1798046071000+0000)/`, milliseconds.
    cursor: '.lastModifiedDateTime // "" | if test("[0-9]{10}") then capture("(?<ms>[0-9]+)").ms | tonumber / 1000 | floor | todateiso8601 else null end'
    map: '{ id: (.email | if . then ascii_downcase else null end), name: .defaultFullName, contact: { email, phone: .businessPhone }, department }'
    deleted: '.status // "t" | IN("t", "active") | not'
    missing: delete
    full_sync_every: PT12H
    max_deletions_percent: 20
    into: person
    examples:
      - response:
          d:
            results:
              - { userId: '103', email: vera@example.com, defaultFullName: Vera Vogel, businessPhone: '+49 30 1', department: Facility, status: t, lastModifiedDateTime: '/Date(1798046071000+0000)/' }
              - { userId: '104', email: null, defaultFullName: Tom Gone, businessPhone: null, department: null, status: f, lastModifiedDateTime: '/Date(1798046072000+0000)/' }
        records:
          - { id: vera@example.com, name: Vera Vogel, contact: { email: vera@example.com, phone: '+49 30 1' }, department: Facility }
          - null
