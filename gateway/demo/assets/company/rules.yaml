# Who may enter when, what is watched, and what holds for all flows.
kind: schedule
name: working-hours
title: Working hours
hours: [ { days: [ mon, tue, wed, thu, fri ], from: '06:00', until: '20:00' } ]
---
kind: access-rule
name: entrances
title: Staff at the entrances
everybody: true
doors: [ hq/turnstile-1, hq/turnstile-2, plant/turnstile-1, depot/turnstile-1 ]
---
kind: access-rule
name: meeting-rooms
title: Meeting rooms
everybody: true
doors: [ hq/lock-orion, hq/lock-vega, hq/lock-lyra ]
schedule: working-hours
---
kind: monitor
name: plant/cold-store
title: Cold store
when: [ { device: plant/temperature-2, property: temperature, is: above, value: 8 } ]
# Only during the history, whose clock jumps over several days.
silent_after: P7D
keep: { days: 365 }
---
kind: policy
name: meeting-rooms
title: A visitor has a meeting room for 12 hours at most
mode: enforce
applies_to: { actions: [ grant ], flows: [ spalla/visitor ], areas: [ room/* ] }
require: { maximum_validity: PT12H }
