kind: register
name: excursion
title: Excursions
owner: operator
key: title
fields:
  - { name: title, title: Monitor }
  - { name: since, type: time, title: Start of the excursion }
  - { name: readings, title: 'Readings, or silent sensors' }
  - { name: outcome, title: Outcome }
  - { name: goods, type: choice, choices: [ release, reject ], title: Release of the goods }
  - { name: fine, type: yes-no, title: It is within its limits and stays so, required: true }
  - { name: room, title: Where the goods go }
  - { name: cause, type: choice, choices: [ condition, silence ], title: Cause }
  - { name: team, title: Team }
  - { name: review, title: Who releases the goods }
  - { name: repeats, type: number, title: Raised before }
  - { name: monitor, title: Id of the monitor }
  - { name: excursion, title: Id of the excursion }
