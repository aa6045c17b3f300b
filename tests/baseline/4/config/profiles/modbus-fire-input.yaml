# The alarm relay of a fire panel on a discrete input of any Modbus module. The input is active while the contact is closed. It is not
# supervised: a cut wire reads as a fire with a normally closed contact, and goes unnoticed with a normally open one.
kind: profile
name: modbus-fire-input
version: 1
title: Fire panel contact on a Modbus input
# Without its input, a building learns of no fire: report the loss early.
lost_after_ms: 10000
capabilities:
  - id: panel
    type: alarm
    state:
      input: { stale_after_ms: 30000 }
    events:
      fire-confirmed:
        title: The fire alarm panel reports a fire
        alarm: true
        holds_while:
          - { property: input, is: active, for_parameters: { contact: normally-open } }
          - { property: input, is: inactive, for_parameters: { contact: normally-closed } }
      input-fault:
        title: The input cannot be read
        alarm: true
        holds_while: [ { property: input, is: unknown } ]
driver:
  protocol: modbus
  poll_ms: 200
  parameters:
    contact: { title: Contact of the panel, choices: [normally-open, normally-closed] }
    input: { title: Number of the input, default: '0' }
  reads:
    input: { table: discrete, register: 0, offset_by: input, when_on: active, when_off: inactive }
