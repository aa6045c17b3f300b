kind: register
name: leaver
title: Leavers
owner: operator
# A dismissal is confidential until it takes effect.
viewers: [ operator ]
key: person
form: [ person, manager, lastDay ]
fields:
  - { name: person, type: person, title: Employee, required: true, personal: true }
  - { name: manager, type: person, title: Manager, required: true }
  - { name: lastDay, type: day, title: Last day, help: Leave it empty to end the badges at once. }
  - { name: missing, title: Not returned }
