kind: register
name: joiner
title: Joiners
owner: operator
key: person
fields:
  - { name: person, type: person, title: Employee, required: true, personal: true }
  - { name: firstDay, type: day, title: First day, required: true }
