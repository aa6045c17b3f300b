# Tests of the flow `fire-release`, which also runs at a site that is disconnected from the mesh.
scenario: A fire releases the doors of its building until two fire chiefs give the all-clear at the site
given:
  resources: [ ../site-flows/fire-release.yaml, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  settings: { fire-release: { fire_chiefs: fire-chief } }
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - expect: { instance: fire-release, at: [ clearedByMesh, clearedAtSite, evacuationChanged, nextAlarm ], deviceCommands: { release: 4, recallToGround: 1, resume: 0 } }
  - person: { who: max@example.com, choose: all-clear }
  - wait: P1D
  - expect: { instance: fire-release, at: [ clearedByMesh, clearedAtSite, evacuationChanged, nextAlarm ], deviceCommands: { resume: 0 } }
  - person: { who: cleo@example.com, choose: all-clear }
expect:
  instance: fire-release
  status: completed
  output: { clear: true }
  deviceCommands: { release: 4, resume: 4 }
  running: 0
---
scenario: The all-clear of the evacuation ends the release
given:
  resources: [ ../site-flows/fire-release.yaml, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  settings: { fire-release: { fire_chiefs: fire-chief } }
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - event: { type: spalla.site.all-clear, source: /flows, data: {} }
  - wait: PT3S
expect:
  instance: fire-release
  status: completed
  deviceCommands: { release: 4, resume: 4 }
  running: 0
---
scenario: An all-clear before the fire does not end the release
given:
  resources: [ ../site-flows/fire-release.yaml, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  settings: { fire-release: { fire_chiefs: fire-chief } }
when:
  - event: { type: spalla.site.all-clear, source: /flows, data: {} }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: roof } }
  - wait: PT3S
expect:
  running: 1
  deviceCommands: { release: 4, resume: 0 }
---
scenario: An all-clear that was delayed by a broken link does not end the release
given:
  resources: [ ../site-flows/fire-release.yaml, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
  settings: { fire-release: { fire_chiefs: fire-chief } }
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: roof } }
  - event: { type: spalla.site.all-clear, source: /flows, extensions: { historical: true }, data: {} }
  - wait: PT3S
expect:
  running: 1
  deviceCommands: { release: 4, resume: 0 }
---
scenario: The all-clear of other buildings does not end the release
given:
  resources: [ ../site-flows/fire-release.yaml, ../three-buildings/devices.yaml ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: roof } }
  - event: { type: spalla.site.all-clear, source: /flows, data: { buildings: [ hq ] } }
  - wait: PT3S
expect:
  running: 1
  deviceCommands: { release: 4, resume: 0 }
---
scenario: A guard opens the doors by hand that do not confirm the release
given:
  resources: [ ../site-flows/fire-release.yaml, ../office ]
  silent: [ soho/lab ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/soho/devices/smoke, data: {} }
  - wait: PT6S
expect:
  workItems: [ { to: 'role:guard', data: { doors: [ soho/lab ] } }, { to: 'role:guard' } ]
---
scenario: After a further alarm, the earlier vote for the all-clear does not count
given:
  resources: [ ../site-flows/fire-release.yaml, ../three-buildings/devices.yaml, ../people.yaml ]
  settings: { fire-release: { fire_chiefs: fire-chief } }
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - person: { who: max@example.com, choose: all-clear }
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: { zone: hall } }
  - person: { who: cleo@example.com, choose: all-clear }
  - wait: PT3S
expect:
  running: 1
  deviceCommands: { recallToGround: 2, resume: 0 }
  workItems: [ { text: 'All clear in plant?' } ]
