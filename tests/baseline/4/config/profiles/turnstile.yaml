# A turnstile at an entrance. It closes by itself. In a fire, `release` drops the arms until `resume`.
# The event `passed` contains {direction: in|out, credentialId}.
kind: profile
name: turnstile
version: 2
title: Turnstile
capabilities:
  - id: arms
    type: barrier
    fail_mode: safe
    state:
      position: { stale_after_ms: 600000 }
    events:
      passed: { title: A person has passed }
      forced: { title: The arms were forced, alarm: true }
      exit-requested: { title: The exit button was pressed }
    commands:
      open: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 5000 } }, ack: done }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done }
      resume: { class: securing, ack: done }
      lockdown: { class: securing, ack: done }
modes:
  released: { covered_by: device, set_by: release }
  locked_down: { covered_by: device, set_by: lockdown }
  unlocked: { covered_by: device, set_by: release }
  normal: { covered_by: gateway, set_by: resume }
