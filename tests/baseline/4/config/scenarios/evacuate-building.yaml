# Tests of the flow `evacuate-building`.
scenario: All doors are released and all lifts are sent to the ground floor
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start: { flow: evacuate-building, input: { site: plant, incident: i1 } }
expect:
  status: completed
  output: { building: plant, outcome: safe }
  deviceCommands: { release: 4, recallToGround: 1 }
  released: true
---
scenario: 'No door responds: after six attempts, a fire warden opens them by hand'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  silent: [ plant/turnstile-1, plant/lock-office ]
when:
  - start: { flow: evacuate-building, input: { site: plant, incident: i1 } }
  - wait: PT2M
  - expect:
      workItems: [ { to: 'role:fire-warden-plant', kind: task, data: '${ (.doors | length) == 2 }' } ]
      deviceCommands: { recallToGround: 1 }
  - person: { who: sam@example.com, complete: {} }
expect:
  status: completed
  released: true
---
scenario: A start without a building is rejected
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - start: { flow: evacuate-building, input: { incident: i1 }, rejected: invalid }
expect:
  running: 0
---
scenario: 'A lift does not respond: after eleven attempts, a fire warden checks that it is empty'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  silent: [ plant/lift-1 ]
when:
  - start: { flow: evacuate-building, input: { site: plant, incident: i1 } }
  - wait: PT10M
  - expect: { at: [ checkLifts ], workItems: [ { to: 'role:fire-warden-plant', kind: task } ], deviceCommands: { release: 4, recallToGround: 11 } }
  - person: { who: sam@example.com, complete: {} }
expect:
  status: completed
  released: true
---
scenario: The work item is withdrawn when its door confirms the release
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  offline: [ plant/lock-office ]
when:
  - start: { flow: evacuate-building, input: { site: plant, incident: i1 } }
  - wait: PT2M
  - expect: { workItems: [ { data: { doors: [ plant/lock-office ] } } ] }
  - device: { id: plant/lock-office, is: online }
  - wait: PT15S
expect:
  status: completed
  workItems: []
  deviceCommands: { release: 4 }
---
scenario: 'The command fails as a whole: the work item has all doors'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  responses: [ { function: device.command, with: { command: release }, error: communication } ]
when:
  - start: { flow: evacuate-building, input: { site: plant, incident: i1 } }
  - wait: PT2M
expect:
  workItems: [ { data: '${ (.doors | length) == 4 }' } ]
---
scenario: A second start releases the doors again while the first still runs
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  silent: [ plant/lift-1 ]
when:
  - start: { flow: evacuate-building, input: { site: plant, incident: i1 } }
  - start: { flow: evacuate-building, input: { site: plant, incident: i2 } }
expect:
  running: 2
  deviceCommands: { release: 8 }
