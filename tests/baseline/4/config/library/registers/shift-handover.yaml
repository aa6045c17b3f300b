kind: register
name: shift-handover
title: Shift handovers
owner: operator
key: due
form: [ open ]
target: { within: PT1H }
fields:
  - { name: due, type: time, title: Planned start }
  - { name: from, type: person, title: Handed over by, personal: true }
  - { name: to, type: person, title: Taken over by, personal: true }
  - { name: complete, type: yes-no, title: All keys and radios are here, required: true }
  - { name: findings, title: Not OK }
  - { name: open, title: What the next shift must know }
  - { name: question, title: Question of the next shift }
  - { name: answer, title: Answer, required: true }
