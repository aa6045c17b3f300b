kind: register
name: lost-badge
title: Lost badges
owner: operator
key: person
form: [ person, card ]
fields:
  - { name: person, type: person, title: Whose badge is lost, required: true, personal: true }
  - { name: card, title: Number of the lost card, personal: true, help: 'Without a number, or with a wrong one, all cards of the person are blocked.' }
  - { name: credential, title: Lost pass }
  - { name: remark, title: Remark }
  - { name: validUntil, type: time, title: Badge for the day until, required: true }
