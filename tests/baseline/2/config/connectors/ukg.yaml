# Workforce: UKG Pro Workforce Management, bulk import of punches (https://developer.ukg.com/wfm/reference/bulk-import-punches).
# Ran against: examples written from public descriptions, not against UKG. Try it with a test tenant first.
# Secret: the client credentials of an API client, with the authority that UKG names for the tenant:
#   hosts: [ HOST OF THE AUTHORITY, example.mykronos.com ]
#   authority: …
#   endpoints: { token: … }
#   client: { id: …, secret: … }
kind: connector
name: ukg
version: 1
title: UKG Pro Workforce Management
parameters:
  url: { title: 'Address of the tenant, e.g. https://example.mykronos.com' }
authentication: { oauth2: { use: client } }
base: '{url}/api/v1'
headers: { accept: application/json }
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
    errors: [ { when: $status == 400, type: not-accepted } ]
    examples:
      - with: { employee: '20335', at: '2026-12-17T09:00:05' }
        request:
          method: POST
          url: https://system.example.com/api/v1/timekeeping/punches/import
          body: { punches: [ { employee: { qualifier: '20335' }, punchDtm: '2026-12-17T09:00:05' } ] }
        output: { employee: '20335', at: '2026-12-17T09:00:05' }
      - { with: { employee: '1', at: '2026-12-17T09:00:05' }, status: 400, response: { message: The person was not found. }, error: not-accepted }
