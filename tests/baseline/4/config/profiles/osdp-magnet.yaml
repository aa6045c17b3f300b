# A magnetic lock on the normally closed contact of an OSDP relay, with a door contact. The exit button and the fire alarm system must also
# cut its power by wire.
kind: profile
name: osdp-magnet
version: 2
title: Magnetic lock with contact on an OSDP output
capabilities:
  - id: lock
    type: lock
    fail_mode: safe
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
  - id: contact
    type: sensor
    state:
      open: { stale_after_ms: 60000 }
modes:
  released: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked } }
  locked_down: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
  unlocked: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked } }
  normal: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
driver: { protocol: osdp }
