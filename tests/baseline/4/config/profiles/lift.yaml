kind: profile
name: lift
version: 1
title: Lift
capabilities:
  - id: cabin
    type: switch
    state:
      floor: { stale_after_ms: 600000 }
    commands:
      recallToGround: { class: securing, expiry_ms: 30000, ack: done }
      resume: { class: neutral, ack: done }
