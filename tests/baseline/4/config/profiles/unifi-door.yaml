# A door of UniFi Access, which decides by itself. The device names the `connection`, and the parameter `door`.
# `unlock` opens it for the time that is set there.
kind: profile
name: unifi-door
version: 1
title: Door of UniFi Access, through its API
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      mode: { stale_after_ms: 90000 }
      open: { stale_after_ms: 90000 }
    events:
      admitted: { title: The system granted access }
      refused: { title: The system denied access }
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 5000 } }, ack: done }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done }
      resume: { class: securing, ack: done }
      keep-closed: { class: securing, ack: done }
# A lockdown may also stop the exit button, so a door gets it only once its `egress` is declared.
modes:
  released: { covered_by: device, set_by: release, shown_by: { property: mode, is: held-open }, continuous_current: true }
  locked_down: { covered_by: device, set_by: keep-closed, shown_by: { property: mode, is: held-shut }, stops_exit_button: true }
  unlocked: { covered_by: device, set_by: release, shown_by: { property: mode, is: held-open }, continuous_current: true }
  normal: { covered_by: device, set_by: resume }
