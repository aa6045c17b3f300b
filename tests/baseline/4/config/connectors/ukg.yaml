# Workforce: UKG Pro Workforce Management, bulk import of punches (https://developer.ukg.com/wfm/reference/bulk-import-punches).
# Ran against: examples written from public descriptions, not against UKG. Try it with a test tenant first.
# Secret: the client credentials of an API client, with the authority that UKG names for the tenant:
#   hosts: [ HOST OF THE AUTHORITY, example.mykronos.com ]
#   authority: …
#   endpoints: { token: … }
#   client: { id: …, secret: … }
# UKG also names an organization for the client: state it as a parameter.
kind: connector
name: ukg
version: 2
title: UKG Pro Workforce Management
parameters:
  url: { title: 'Address of the tenant, e.g. https://example.mykronos.com' }
  organization: { title: 'Organization of the API client, e.g. org_a1B2c3', optional: true }
authentication:
  oauth2: { use: client, defaults: { audiences: [ 'https://wfm.ukg.net/api' ], request: { fields: { organization: '{organization}' } } } }
base: '{url}/api/v1'
headers: { accept: application/json }
check: { path: /commons/persons/current_user_info }
check_passed: type == "array" or (type == "object" and length > 0 and .error == null and .errorCode == null)
operations:
  recordAttendance:
    title: Records that an employee arrives or leaves. UKG finds out which from the schedule and the punches before
    with:
      type: object
      required: [ employee, at ]
      additionalProperties: false
      properties:
        employee: { type: string, minLength: 1, description: 'Person number, e.g. 20335' }
        at: { type: string, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}$', description: 'Local time of the employee, without a zone' }
    request: { method: POST, path: /timekeeping/punches/import, body: '{ punches: [ { employee: { qualifier: .employee }, punchDtm: .at } ] }' }
    # UKG does not document what a second import of the same punch does.
    idempotency: none
    response: '{ employee: $with.employee, at: $with.at }'
    errors:
      # An import that fails in part has a successful status, and this one has only one punch.
      - { when: '$status == 400 or $status == 207 or ($status == 200 and type == "object" and .errorCode != null)', type: not-accepted }
      - when: '$status == 200 and (. == {} or (type == "string" and . != "") or (type == "object" and .error != null))'
        means: unknown-outcome
    examples:
      - with: { employee: '20335', at: '2026-12-17T09:00:05' }
        request:
          method: POST
          url: https://system.example.com/api/v1/timekeeping/punches/import
          body: { punches: [ { employee: { qualifier: '20335' }, punchDtm: '2026-12-17T09:00:05' } ] }
        output: { employee: '20335', at: '2026-12-17T09:00:05' }
      - { with: { employee: '1', at: '2026-12-17T09:00:05' }, status: 400, response: { message: The person was not found. }, error: not-accepted }
      - { with: { employee: '1', at: '2026-12-17T09:00:05' }, status: 207, response: { errorCode: EXAMPLE-1, message: Completed with an error. }, error: not-accepted }
