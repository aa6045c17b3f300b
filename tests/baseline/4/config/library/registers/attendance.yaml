kind: register
name: attendance
title: Working time
owner: operator
viewers: [ operator ]
key: person
fields:
  - { name: person, type: person, title: Employee, personal: true }
  - { name: day, type: day, title: Day }
  - { name: from, type: time, title: From, personal: true }
  - { name: until, type: time, title: Until, required: true, personal: true }
