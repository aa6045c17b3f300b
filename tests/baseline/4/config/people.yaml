# People who can get work items. Flows refer to them as `user:<id>` or `role:<role>`. `cards` lists the numbers of their cards and key fobs, as
# readers report them.
kind: person
id: anna@example.com
name: Anna Host
roles: [ host ]
contact: { email: anna@example.com, phone: '+49 30 0000001' }
cards: [ '8165538' ]
---
kind: person
id: ravi@example.com
name: Ravi Host
roles: [ host ]
contact: { email: ravi@example.com }
---
kind: person
id: rita@example.com
name: Rita Reception
roles: [ reception ]
contact: { email: rita@example.com }
---
kind: person
id: gus@example.com
name: Gus Guard
roles: [ guard, fire-warden-hq ]
contact: { email: gus@example.com, phone: '+49 30 0000002' }
---
kind: person
id: fay@example.com
name: Fay Facility
roles: [ facility ]
contact: { email: fay@example.com }
---
kind: person
id: max@example.com
name: Max Manager
roles: [ facility-manager, fire-chief ]
contact: { email: max@example.com }
---
kind: person
id: sam@example.com
name: Sam Stores
roles: [ stores, fire-warden-plant ]
contact: { email: sam@example.com }
---
kind: person
id: cleo@example.com
name: Cleo Chief
roles: [ fire-chief, fire-warden-depot ]
contact: { email: cleo@example.com }
---
kind: person
id: olga@example.com
name: Olga Operator
roles: [ operator ]
contact: { email: olga@example.com }
---
kind: person
id: emil@example.com
name: Emil Engineer
roles: [ engineer ]
contact: { email: emil@example.com }
---
kind: person
id: ada@example.com
name: Ada Author
roles: [ author ]
contact: { email: ada@example.com }
---
kind: person
id: otto@example.com
name: Otto Auditor
roles: [ auditor ]
contact: { email: otto@example.com }
