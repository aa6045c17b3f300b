kind: register
name: work-permit
title: Work permits
key: permit
form: [ contractor, phone, work, area, from, until, supervisor, hotWork ]
fields:
  - { name: permit, title: Number }
  - { name: work, title: Work to be done, required: true }
  - { name: area, title: Where, required: true }
  - { name: contractor, title: E-mail address of the contractor, required: true, personal: true }
  - { name: phone, title: Mobile phone of the contractor, required: true, personal: true }
  - { name: from, type: time, title: From, required: true }
  - { name: until, type: time, title: Until, required: true }
  - { name: supervisor, type: person, title: Who signs the permit, required: true }
  - { name: hotWork, type: yes-no, title: 'Hot work, such as welding' }
  - { name: outcome, title: Outcome }
