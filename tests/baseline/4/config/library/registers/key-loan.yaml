kind: register
name: key-loan
title: Lent keys and assets
owner: reception
key: person
form: [ asset, until ]
fields:
  - { name: asset, title: What is needed, required: true }
  - { name: unit, title: Piece }
  - { name: person, type: person, title: Who borrows it, personal: true }
  - { name: until, type: time, title: Back by, required: true }
  - { name: samePerson, type: yes-no, title: This is the right person, required: true }
  - { name: condition, type: choice, choices: [ complete, damaged, lost ], title: Condition, required: true }
  - { name: outcome, title: Outcome }
