kind: register
name: guard-tour
title: Guard tours
owner: operator
key: due
form: [ remarks ]
fields:
  - { name: due, type: time, title: Planned start }
  - { name: guard, type: person, title: Guard, personal: true }
  - { name: last, type: device, title: Last checkpoint }
  - { name: missing, title: Not reached }
  - { name: findings, title: Not OK }
  - { name: remarks, title: Remarks }
  - { name: outcome, title: Outcome }
