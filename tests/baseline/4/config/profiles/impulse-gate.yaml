# A gate with one button: each impulse of the relay opens, stops or closes it, depending on its position. Both commands are openings, so each
# is sent at most once, and only in the end position in which it does what is wanted. Needs end switches that report `open` and `closed`.
kind: profile
name: impulse-gate
version: 2
title: Gate with one impulse input
capabilities:
  - id: gate
    type: barrier
    fail_mode: secure
    state:
      position: { stale_after_ms: 600000 }
    commands:
      open:
        class: opening
        bound: { mode: { ended_by: close } }
        ack: none
        only_if: { property: position, is: closed }
        confirm: { property: position, becomes: open, within_ms: 40000 }
      close:
        class: opening
        bound: { mode: { ended_by: close } }
        ack: none
        only_if: { property: position, is: open }
        confirm: { property: position, becomes: closed, within_ms: 40000 }
# A mode is sent again until it is confirmed, and a repeated impulse stops or reverses the gate.
modes:
  released: { covered_by: none }
  locked_down: { covered_by: none }
  unlocked: { covered_by: none }
  normal: { covered_by: device }
convention:
  parameters:
    topic: { title: First levels of the topics of the gate, default: 'gates/{name}' }
    impulse: { title: Message that gives one impulse, default: 'ON' }
  state:
    position:
      - { topic: '{topic}/position', value: 'if . == null then "unknown" else . end' }
  commands:
    open: &impulse
      publish: { topic: '{topic}/relay', payload: $device.parameters.impulse }
    close: *impulse
