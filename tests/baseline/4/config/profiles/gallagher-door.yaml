# A door of Gallagher Command Centre, which decides by itself. The device names the `connection`, and the parameter `door`.
# `unlock` opens it for the time that is set there.
kind: profile
name: gallagher-door
version: 1
title: Door of Gallagher Command Centre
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
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 5000 } }, ack: done }
      resume: { class: securing, ack: done }
      keep-closed: { class: securing, ack: done }
# A lockdown applies to the whole access zone that the door leads into, and can bar a way out through it. So a door gets it only once its
# `egress` is declared. Set up fire release in Command Centre.
modes:
  released: { covered_by: none }
  locked_down: { covered_by: device, set_by: keep-closed, shown_by: { property: mode, is: held-shut }, stops_exit_button: true }
  unlocked: { covered_by: none }
  normal: { covered_by: device, set_by: resume }
