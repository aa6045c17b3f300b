# Workforce: Deputy, API 1 (https://developer.deputy.com/deputy-docs/docs/timesheet-management-calls).
# Ran against: recorded examples only.
# Secret: a permanent access token.
kind: connector
name: deputy
version: 2
title: Deputy
parameters:
  url: { title: 'Address of the account, e.g. https://example.eu.deputy.com' }
authentication: { bearer: { use: token } }
base: '{url}/api/v1'
headers: { accept: application/json }
check: { path: /me }
check_passed: type == "object" and length > 0 and .error == null
operations:
  startShift:
    title: Starts the timesheet of an employee who has arrived
    with:
      type: object
      required: [ employee, area ]
      additionalProperties: false
      properties: { employee: { type: integer, description: Id of the employee }, area: { type: integer, description: Id of the area where the employee works } }
    request: { method: POST, path: /supervise/timesheet/start, body: '{ intEmployeeId: .employee, intOpunitId: .area }' }
    # Deputy does not document what a second request does.
    idempotency: none
    response: '{ id: .Id }'
    result: { type: object, properties: { id: { type: integer } } }
    examples:
      - with: { employee: 17, area: 2 }
        request: { method: POST, url: https://system.example.com/api/v1/supervise/timesheet/start, body: { intEmployeeId: 17, intOpunitId: 2 } }
        response: { Id: 22, Employee: 17, OperationalUnit: 2, IsInProgress: true }
        output: { id: 22 }
  endShift:
    title: Ends a timesheet
    with:
      type: object
      required: [ id ]
      additionalProperties: false
      properties: { id: { type: integer, description: The result of `startShift` }, breakMinutes: { type: integer, minimum: 0 } }
    request: { method: POST, path: /supervise/timesheet/end, body: '{ intTimesheetId: .id, intMealbreakMinute: (.breakMinutes // 0) }' }
    idempotency:
      lookup: { request: { path: '/resource/Timesheet/{id}' }, found: 'if .Id == null then error("the response is not a timesheet") elif .IsInProgress == false then . else null end' }
    response: '{ id: .Id }'
    errors: [ { when: $status == 404, type: not-found } ]
    result: { type: object, properties: { id: { type: integer } } }
    examples:
      - with: { id: 22 }
        request: { method: POST, url: https://system.example.com/api/v1/supervise/timesheet/end, body: { intTimesheetId: 22, intMealbreakMinute: 0 } }
        response: { Id: 22, Employee: 17, OperationalUnit: 2, IsInProgress: false }
        output: { id: 22 }
