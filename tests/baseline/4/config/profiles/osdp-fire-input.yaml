# The alarm relay of a fire panel on an input of an OSDP module. `contact` is `normally-open` if the module reports the input as active in
# a fire, also if the module itself inverts a normally closed contact. A short circuit, an open line and every other state of a supervised
# input raise `input-fault`.
kind: profile
name: osdp-fire-input
version: 1
title: Fire panel contact on an OSDP input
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
  protocol: osdp
  parameters:
    contact: { title: Contact of the panel, choices: [normally-open, normally-closed] }
