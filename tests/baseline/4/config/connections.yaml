# Systems that flows call and that feeds read. Enter your addresses, write the logins into the folder `secrets` of each gateway, and apply this
# file: `spalla apply -f config/connections.yaml` (gateway/docs/connectors.md).
kind: connection
name: tickets
connector: roundup
parameters: { url: 'https://tickets.example.com' }
secrets: { login: tickets }
---
# Purchase orders and goods receipts, for the flow `lorry`.
kind: connection
name: erp
connector: odoo
parameters: { url: 'https://erp.example.com', database: example }
secrets: { key: erp }
---
# Whoever leaves there loses the access here with the next run.
kind: connection
name: hrms
connector: scim
parameters: { url: 'https://hr.example.com/scim/v2' }
secrets: { token: hrms }
feeds: [ people ]
roles: { Facility Management: [ facility ], Security: [ guard ] }
---
# Visitors who are invited in the calendar. The flow `booked-visit` expects them.
kind: connection
name: calendar
connector: google-calendar
parameters: { calendar: reception@example.com, domain: example.com }
secrets: { client: calendar }
feeds: [ visits ]
