# A small office, for scenarios: one building, doors in no group, no lift, and only default roles. The profiles come from the library.
kind: device
id: soho/front
profile: shelly-strike
egress: mechanical
---
kind: device
id: soho/meeting
profile: room-lock
egress: mechanical
---
kind: device
id: soho/lab
profile: room-lock
egress: mechanical
---
kind: device
id: soho/smoke
profile: fire-panel
---
kind: person
id: gwen@example.com
name: Gwen Guard
roles: [ guard ]
