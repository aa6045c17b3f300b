kind: register
name: material-pass
title: Material passes
key: pass
form: [ material, recipient, returnBy ]
fields:
  - { name: pass, title: Number }
  - { name: material, title: Material, required: true, help: 'What, how many, and serial numbers.' }
  - { name: carrier, type: person, title: Who takes it out, personal: true }
  - { name: recipient, title: Where it goes }
  - { name: returnBy, type: time, title: Back by, help: Leave it empty if the material does not come back. }
  - { name: outstanding, title: Still out }
  - { name: matches, type: yes-no, title: Material and person match the pass, required: true }
  - { name: complete, type: yes-no, title: Everything is back and works, required: true }
  - { name: outcome, title: Outcome }
