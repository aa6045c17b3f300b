kind: register
name: maintenance
title: Repairs of machines
owner: engineer
key: machine
target: { within: P3D }
fields:
  - { name: machine, type: device, title: Machine, required: true }
  - { name: vibration, type: number, unit: mm/s, title: Vibration }
  - { name: result, type: choice, choices: [ repaired, needs a part ], title: Result, required: true }
  - { name: part, title: Part that is needed }
  - { name: afterwards, type: number, unit: mm/s, title: Vibration after the repair }
  - { name: ticket, title: Ticket }
  - { name: ticketFailure, title: Failure of the ticketing system }
  - { name: outcome, title: Outcome }
