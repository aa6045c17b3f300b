# Starts for each fire that a device of the building confirms, unless another plan for a fire names that device or zone.
kind: emergency-plan
name: fire
title: Fire
fire: true
doors: [ { mode: release } ]
outputs: [ { command: recallToGround } ]
tell: [ { to: 'role:fire-warden' }, { to: 'role:guard' }, { to: inside } ]
roll_call: {}
ended_by: { role: guard, approvals: 2 }
