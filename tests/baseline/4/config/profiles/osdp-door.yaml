# A door strike on an output of an OSDP reader or door module. The output is on while the door is unlocked, and times each opening itself.
kind: profile
name: osdp-door
version: 2
title: Door strike on an OSDP output
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 60000 }
    events:
      exit-requested: { title: The exit button was pressed }
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 3000 } }, ack: done }
      unlock-long: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 10000 } }, ack: done }
      lock: { class: securing, expiry_ms: 10000, ack: done }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done }
      resume: { class: securing, expiry_ms: 10000, ack: done }
modes:
  released: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  locked_down: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
  unlocked: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  normal: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
driver: { protocol: osdp }
