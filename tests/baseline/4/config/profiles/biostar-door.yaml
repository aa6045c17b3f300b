# A door of Suprema BioStar 2, which decides by itself. The device names the `connection`, and the parameter `door`.
# `unlock` opens it for the time that is set there.
kind: profile
name: biostar-door
version: 2
title: Door of Suprema BioStar 2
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
      forced: { title: The door was forced open, alarm: true }
      held: { title: The door is open for too long, alarm: true }
      duress: { title: A door was opened under duress, alarm: true }
      panic: { title: Panic or hold-up, alarm: true }
      fire-suspected: { title: One detector has triggered, alarm: true }
      burglary: { title: Burglary, alarm: true }
      tampered: { title: The housing was opened, alarm: true }
      power-fault: { title: Mains power or battery has failed, alarm: true }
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
