# Settings of the flow `access-review` in the example buildings, with two areas and their rules. Its scenarios use them.
kind: settings
flow: spalla/access-review
values:
  areas: [ archive ]
---
kind: area
name: archive
doors: [ hq/lock-lyra ]
owner_role: facility-manager
---
kind: area
name: reading-room
doors: [ hq/lock-vega ]
---
kind: access-group
name: archivists
---
kind: access-rule
name: archivists
groups: [ archivists ]
areas: [ archive ]
---
kind: access-rule
name: legal
title: Legal department
departments: [ Legal ]
doors: [ hq/lock-lyra, hq/lock-vega ]
---
kind: person
id: alma@example.com
name: Alma Archivist
access_groups: [ archivists ]
---
kind: person
id: leon@example.com
name: Leon Lawyer
department: Legal
