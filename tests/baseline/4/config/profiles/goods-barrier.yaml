# The barrier of a goods gate. It stays open long enough for a lorry.
kind: profile
name: goods-barrier
version: 2
title: Goods barrier
capabilities:
  - id: barrier
    type: barrier
    fail_mode: secure
    state:
      position: { stale_after_ms: 600000 }
      # Whether a vehicle is on the loop, or in the light barrier. The device must report it at least once a minute.
      occupied: { stale_after_ms: 60000 }
    events:
      vehicle-passed: { title: A vehicle has passed }
    commands:
      open: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 20000 } }, ack: done }
      # Never sent onto a vehicle, nor while the loop is silent. The device closes by itself after each opening, by its own sensors.
      close: { class: securing, ack: done, only_if: { property: occupied, is: false } }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done }
      # Ends `release`. The device then closes by its own sensors, as after any opening.
      resume: { class: securing, ack: done }
# If a remote control or a ticket machine also opens the barrier, set `modes: { locked_down: none }` at the device.
modes:
  released: { covered_by: device, set_by: release }
  locked_down: { covered_by: gateway, set_by: resume }
  unlocked: { covered_by: device, set_by: release }
  normal: { covered_by: gateway, set_by: resume }
