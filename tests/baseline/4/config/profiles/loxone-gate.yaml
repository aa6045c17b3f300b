# A gate control of a Loxone Miniserver, connected through Lox2MQTT. `control` and `position` are UUIDs in the structure file LoxAPP3.json.
kind: profile
name: loxone-gate
version: 2
title: Loxone gate
capabilities:
  - id: gate
    type: barrier
    fail_mode: secure
    state:
      position: { stale_after_ms: 86400000 }
    commands:
      open:
        class: opening
        expiry_ms: 3000
        bound: { mode: { ended_by: close } }
        ack: none
        confirm: { property: position, becomes: open, within_ms: 60000 }
      close: { class: securing, expiry_ms: 90000, ack: none, confirm: { property: position, becomes: closed, within_ms: 60000 } }
      stop: { class: neutral, expiry_ms: 3000, ack: none }
# The app, buttons and remote controls still open the gate in a lockdown. The drive must stop by itself for whatever is in its way.
modes:
  released: { covered_by: device, set_by: open, shown_by: { property: position, is: open } }
  locked_down: { covered_by: none, set_by: close }
  unlocked: { covered_by: device, set_by: open, shown_by: { property: position, is: open } }
  normal: { covered_by: device, set_by: close, shown_by: { property: position, is: closed } }
convention:
  parameters:
    root: { title: Topic of the Miniserver, default: loxone }
    serial: { title: Serial number of the Miniserver }
    control: { title: UUID of the gate control }
    position: { title: UUID of its state `position` }
  state:
    position:
      # 0 is closed, 1 is open. Half open is open.
      - { topic: '{root}/{serial}/{position}', value: 'if type != "number" then "unknown" elif . == 0 then "closed" else "open" end' }
  commands:
    open:
      publish: { topic: '{root}/{serial}/{control}/cmd', payload: '"open"' }
    close:
      publish: { topic: '{root}/{serial}/{control}/cmd', payload: '"close"' }
    stop:
      publish: { topic: '{root}/{serial}/{control}/cmd', payload: '"stop"' }
