# The lock of a room. It can always be opened mechanically from the inside. In a fire, `release` keeps it open until `resume`.
kind: profile
name: room-lock
version: 2
title: Room lock
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      locked: { stale_after_ms: 600000 }
    events:
      tampered: { title: The lock was opened by force, alarm: true }
      exit-requested: { title: The exit button was pressed }
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 5000 } }, ack: done }
      lock: { class: securing, ack: done }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done }
      resume: { class: securing, ack: done }
      lockdown: { class: securing, ack: done }
modes:
  released: { covered_by: device, set_by: release }
  locked_down: { covered_by: device, set_by: lockdown }
  unlocked: { covered_by: device, set_by: release }
  normal: { covered_by: gateway, set_by: resume }
