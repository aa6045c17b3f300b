# Tests of the flow `invitation`.
scenario: 'The mail server is down for a while: the invitation is sent later'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  responses: [ { function: visit.notify, error: { type: communication, status: 503 }, times: 2 } ]
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
  - wait: PT10M
expect:
  instance: invitation
  status: completed
  visit: { steps: [ invited, message-sent ] }
---
scenario: 'The mail server refuses the address: the visit shows it'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  responses: [ { function: visit.notify, error: { type: communication, status: 400 } } ]
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
expect:
  instance: invitation
  status: completed
  visit: { steps: [ invited, message-failed ] }
---
scenario: 'The visit is cancelled while the mail server is down: no invitation follows the cancellation'
given:
  resources: [ ../flows/visitor.yaml, ../flows/invitation.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml, ../areas.yaml ]
  site: hq
  responses: [ { function: visit.notify, error: { type: communication, status: 503 }, times: 1 } ]
when:
  - visit: { action: invite, name: Vera, email: vera@example.org, host: anna@example.com }
  - visit: { action: cancel }
  - wait: PT10M
expect:
  running: 0
  visit: { steps: [ invited, message-failed, cancelled, message-sent ] }
