# Tests of the flow `evacuation`.
scenario: 'A fire releases all doors and lifts until two fire chiefs give the all-clear'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - expect: { instance: evacuation, at: [ allClear, nextAlarm ], deviceCommands: { release: 12, recallToGround: 3, resume: 0 }, emitted: [ { type: spalla.site.evacuating } ] }
  - expect: { called: [ { function: notify.broadcast, with: { to: 'site:depot,hq,plant', template: evacuate-now } } ] }
  - person: { who: max@example.com, choose: all-clear }
  - expect: { instance: evacuation, at: [ allClear, nextAlarm ] }
  - person: { who: cleo@example.com, choose: all-clear }
expect:
  instance: evacuation
  status: completed
  output: { expected: 0, missing: [] }
  deviceCommands: { release: 12, resume: 12 }
  running: 0
  released: true
---
scenario: 'A door does not respond: a fire warden opens it by hand, and the evacuation continues'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  silent: [ hq/turnstile-1 ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - wait: PT5M
  - expect: { instance: evacuation, at: [ allClear, nextAlarm ], running: 2 }
  - person: { who: gus@example.com, complete: {}, task: openByHand }
  - expect: { running: 1 }
  - person: { who: max@example.com, choose: all-clear }
  - person: { who: cleo@example.com, choose: all-clear }
  - wait: PT1M
  - expect: { workItems: [ { to: 'role:guard', kind: task } ] }
  - person: { who: gus@example.com, complete: {} }
expect:
  instance: evacuation
  status: completed
  running: 0
  released: true
---
scenario: 'A lift is offline: a fire warden checks that it is empty'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  offline: [ depot/lift-1 ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - wait: PT15M
  - expect: { workItems: [ { to: 'role:fire-warden-depot', kind: task }, { to: 'role:fire-chief' } ] }
  - person: { who: cleo@example.com, complete: {}, task: checkLifts }
  - person: { who: max@example.com, choose: all-clear }
  - person: { who: cleo@example.com, choose: all-clear }
expect:
  instance: evacuation
  status: completed
  released: true
---
scenario: 'The broadcast fails: the doors are released anyway'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses: [ { function: notify.broadcast, error: communication } ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - person: { who: max@example.com, choose: all-clear }
  - person: { who: cleo@example.com, choose: all-clear }
expect:
  instance: evacuation
  status: completed
  deviceCommands: { release: 12 }
  released: true
---
scenario: 'Everyone checks in at the muster points: no search is started'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { personId: vera, direction: in } }
  - event: { type: spalla.device.passed, source: /sites/plant/devices/turnstile-1, data: { personId: paul, direction: in } }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - expect: { instance: evacuation, at: [ collect, tenMinutes ] }
  - event: { type: spalla.device.checkin, source: /sites/plant/devices/muster-1, data: { personId: paul } }
  - expect: { instance: evacuation, at: [ collect, tenMinutes ] }
  - event: { type: spalla.device.checkin, source: /sites/hq/devices/muster-1, data: { personId: vera } }
  - expect: { instance: evacuation, at: [ allClear, nextAlarm ] }
  - person: { who: max@example.com, choose: all-clear }
  - person: { who: cleo@example.com, choose: all-clear }
expect:
  instance: evacuation
  status: completed
  output: { expected: 2, missing: [] }
  notCalled: [ { function: human.task } ]
  released: true
---
scenario: 'The wardens finish the roll call: those whom they have marked as safe are not searched for'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { personId: vera, direction: in } }
  - event: { type: spalla.device.passed, source: /sites/plant/devices/turnstile-1, data: { personId: paul, direction: in } }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - event: { type: spalla.site.roll-call-finished, source: /sites/plant, data: { safe: [ paul ] } }
  - event: { type: spalla.site.roll-call-finished, source: /sites/hq, extensions: { historical: true }, data: { safe: [ vera ] } }
  - expect: { instance: evacuation, at: [ collect, tenMinutes ] }
  - event: { type: spalla.site.roll-call-finished, source: /sites/hq, data: { safe: [ vera ] } }
expect:
  instance: evacuation
  at: [ allClear, nextAlarm ]
---
scenario: 'The marks of the wardens count at once, and so does one that is undone'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { personId: vera, direction: in } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { personId: paul, direction: in } }
  # Of a drill.
  - event: { type: spalla.site.roll-call-marked, source: /sites/hq, data: { safe: [ paul, vera ], notSafe: [], atMs: 0 } }
  - wait: PT5S
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - event: { type: spalla.site.roll-call-marked, source: /sites/hq, data: { safe: [ paul ], notSafe: [] } }
  - event: { type: spalla.site.roll-call-marked, source: /sites/hq, data: { safe: [ vera ], notSafe: [ paul ] } }
  - expect: { instance: evacuation, at: [ collect, tenMinutes ] }
  - event: { type: spalla.site.roll-call-marked, source: /sites/hq, data: { safe: [ paul ], notSafe: [] } }
expect:
  instance: evacuation
  at: [ allClear, nextAlarm ]
---
scenario: 'Somebody whom no door has seen holds the all-clear back while a warden reports them as missing'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { personId: vera, direction: in } }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - event: { type: spalla.site.roll-call-marked, source: /sites/hq, data: { safe: [], notSafe: [ ida, paul ], sought: [ ida, paul ] } }
  - event: { type: spalla.site.roll-call-marked, source: /sites/hq, data: { safe: [ vera, paul ], notSafe: [], sought: [] } }
  - expect: { instance: evacuation, at: [ collect, tenMinutes ] }
  # The mark was a mistake, and is undone.
  - event: { type: spalla.site.roll-call-marked, source: /sites/hq, data: { safe: [], notSafe: [ ida ], sought: [] } }
expect:
  instance: evacuation
  at: [ allClear, nextAlarm ]
---
scenario: 'A person is missing: after ten minutes, the fire chiefs get a work item for the search'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { personId: vera, direction: in } }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - wait: PT9M
  - expect: { instance: evacuation, workItems: [] }
  - wait: PT2M
  - expect: { instance: evacuation, workItems: [ { to: 'role:fire-chief', text: '${ startswith("People are still missing") }', data: { missing: [ vera ], rollCalls: [ depot, hq, plant ] } } ] }
  - person: { who: max@example.com, complete: {} }
  - expect: { instance: evacuation, at: [ allClear, nextAlarm ] }
  - person: { who: max@example.com, choose: all-clear }
  - person: { who: cleo@example.com, choose: all-clear }
expect:
  instance: evacuation
  status: completed
  output: { expected: 1, missing: [ vera ] }
  released: true
---
scenario: 'The missing person checks in during the search: the roll call ends and the work item is withdrawn'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { personId: vera, direction: in } }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - wait: PT11M
  - event: { type: spalla.device.checkin, source: /sites/hq/devices/muster-1, data: { personId: vera } }
expect:
  instance: evacuation
  at: [ allClear, nextAlarm ]
  workItems: [ { to: 'role:fire-chief', kind: approval } ]
---
scenario: 'The all-clear of the second fire chief is missing: the doors are still released after a week'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - person: { who: max@example.com, choose: all-clear }
  - wait: P7D
expect:
  instance: evacuation
  at: [ allClear, nextAlarm ]
  deviceCommands: { release: 12, resume: 0 }
---
scenario: 'One building without groups and lifts: all its doors are released'
given:
  resources: [ ../flows/evacuation.yaml, ../office ]
  settings: { evacuation: { approvals: 1 } }
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/soho/devices/smoke, data: {} }
  - expect:
      deviceCommands: [ soho/front release, soho/lab release, soho/meeting release ]
      workItems: [ { to: 'role:guard', kind: approval } ]
  - person: { who: gwen@example.com, choose: all-clear }
expect:
  instance: evacuation
  status: completed
  deviceCommands: { resume: 3 }
  running: 0
---
scenario: Without a choice of buildings, a fire releases its own, and no other building ends its roll call
given:
  resources: [ ../flows, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/plant/devices/turnstile-1, data: { personId: paul, direction: in } }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: {} }
  - event: { type: spalla.device.checkin, source: /sites/hq/devices/muster-1, data: { personId: paul } }
  - event: { type: spalla.site.roll-call-marked, source: /sites/hq, data: { safe: [ paul ], notSafe: [] } }
  - event: { type: spalla.site.roll-call-finished, source: /sites/hq, data: { safe: [ paul ] } }
expect:
  instance: evacuation
  at: [ collect, tenMinutes ]
  deviceCommands: { release: 4, recallToGround: 1 }
  emitted: [ { type: spalla.site.evacuating, data: { buildings: [ plant ] } } ]
---
scenario: Only the chosen panel starts it, and only the chosen buildings are evacuated
given:
  resources: [ ../flows, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml ]
  site: plant
  settings: { evacuation: { panels: [ plant/fire-panel ], buildings: [ depot ] } }
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/temperature-1, data: {} }
  - expect: { running: 0 }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: {} }
expect:
  deviceCommands: { release: 6, recallToGround: 2 }
  emitted: [ { type: spalla.site.evacuating, data: { buildings: [ depot, plant ] } } ]
---
scenario: 'The flow of a building cannot start: the others are still tried, and the fire chiefs learn of each'
given:
  resources: [ ../flows, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml ]
  settings: { evacuation: { buildings: [ depot, hq, plant ] }, evacuate-building: { fire_wardens: null } }
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
expect:
  instance: evacuation
  workItems: [ { to: 'role:guard', kind: task, text: '${ contains("depot") }', data: '${ length == 3 }' } ]
---
scenario: A second alarm releases the doors again, and starts no second evacuation
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - expect: { running: 1, deviceCommands: { release: 24 }, emitted: [ { type: spalla.site.evacuating } ], workItems: [ { kind: approval } ] }
  - person: { who: max@example.com, choose: all-clear, task: allClear }
  - person: { who: cleo@example.com, choose: all-clear, task: allClear }
expect:
  deviceCommands: { resume: 12 }
  running: 0
---
scenario: A vote from before a further alarm does not count
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - person: { who: max@example.com, choose: all-clear, task: allClear }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - person: { who: cleo@example.com, choose: all-clear, task: allClear }
  - expect: { deviceCommands: { resume: 0 } }
  - person: { who: max@example.com, choose: all-clear, task: allClear }
expect:
  deviceCommands: { resume: 12 }
  running: 0
---
scenario: A second fire releases all doors although no one has done the work items of the first
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  offline: [ plant/lock-office ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - wait: PT2M
  - expect: { deviceCommands: { release: 11 }, workItems: [ { text: Open the doors by hand in plant }, { kind: approval } ] }
  - person: { who: max@example.com, choose: all-clear, task: allClear }
  - person: { who: cleo@example.com, choose: all-clear, task: allClear }
  - wait: PT1M
  - expect: { workItems: [ { text: '${ endswith("Lock them by hand in plant") }', data: { doors: [ plant/lock-office ] } } ] }
  - device: { id: plant/lock-office, is: online }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - wait: PT1M
expect:
  deviceCommands: { release: 23, resume: 11 }
  workItems: [ { kind: approval } ]
  running: 1
---
scenario: A building stays released until the all-clear of each evacuation that includes it
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  site: plant
  settings: { evacuation: { buildings: [ depot ] } }
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - wait: PT1M
  - event: { type: spalla.device.fire-confirmed, source: /sites/hq/devices/fire-panel, data: {} }
  - person: { who: max@example.com, choose: all-clear, task: allClear }
  - person: { who: cleo@example.com, choose: all-clear, task: allClear }
  - expect: { running: 1, deviceCommands: { resume: 0 } }
  - person: { who: max@example.com, choose: all-clear, task: allClear }
  - person: { who: cleo@example.com, choose: all-clear, task: allClear }
expect:
  deviceCommands: { resume: 12 }
  running: 0
