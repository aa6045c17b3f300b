kind: register
name: contractor-papers
title: Papers of contractors
key: contractor
fields:
  - { name: contractor, title: E-mail address of the contractor, required: true, personal: true }
  - { name: insuredUntil, type: day, title: Insured until, required: true }
  - { name: briefedUntil, type: day, title: Briefing valid until, required: true }
