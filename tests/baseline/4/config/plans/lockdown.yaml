# Every lockdown follows this plan. Its button chooses the area and the planned end, and policies decide who ends it.
kind: emergency-plan
name: lockdown
title: Lockdown
doors: [ { mode: lock } ]
tell: [ { to: 'role:guard' }, { to: inside } ]
roll_call: {}
