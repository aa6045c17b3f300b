# The ready plan for a fire, with the muster point of the company.
kind: emergency-plan
name: fire
title: Fire
fire: true
doors: [ { mode: release } ]
outputs: [ { command: recallToGround } ]
tell: [ { to: 'role:fire-warden' }, { to: 'role:guard' }, { to: inside } ]
roll_call: { muster_point: The car park at the gate }
ended_by: { role: guard, approvals: 2 }
