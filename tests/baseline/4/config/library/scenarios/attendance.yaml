# Tests of the flow `attendance`.
scenario: An employee comes and leaves, and is read twice each time. Visitors, who have no declared card, are not recorded
given:
  resources: [ ../flows/attendance.yaml, ../registers, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, credentialId: c1 } }
  - expect: { running: 0 }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - expect: { running: 1 }
  - wait: PT8H30M
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, card: '8165538', holder: anna@example.com } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, card: '8165538', holder: anna@example.com } }
expect:
  status: completed
  output: { person: anna@example.com, day: '2026-11-23', from: '2026-11-23T09:00:00.000Z', until: '2026-11-23T17:30:00.000Z' }
---
scenario: A night shift is one stay
given:
  resources: [ ../flows/attendance.yaml, ../registers, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  clock: '2026-11-23T21:00:00Z'
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - wait: PT8H
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, card: '8165538', holder: anna@example.com } }
expect:
  output: { day: '2026-11-23', until: '2026-11-24T05:00:00.000Z' }
---
scenario: 'The exit is missing: a guard looks, and the employee enters the time'
given:
  resources: [ ../flows/attendance.yaml, ../registers, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - wait: PT14H
  - person: { who: gus@example.com, choose: they have left }
  - person: { who: anna@example.com, complete: { until: '2026-11-23T17:30:00+01:00' } }
expect:
  status: completed
  output: { until: '2026-11-23T16:30:00.000Z' }
---
scenario: The employee is still at work and well
given:
  resources: [ ../flows/attendance.yaml, ../registers, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - wait: PT14H
  - person: { who: gus@example.com, choose: they are OK and stay }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, card: '8165538', holder: anna@example.com } }
expect:
  status: completed
---
scenario: 'No one answers: the next day is a stay of its own, and HR is added for the missing exit'
given:
  resources: [ ../flows/attendance.yaml, ../registers, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - wait: P1D
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - wait: PT8H
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, card: '8165538', holder: anna@example.com } }
  - expect: { instance: attendance, output: { day: '2026-11-24', until: '2026-11-24T17:00:00.000Z' } }
  - wait: P3D
expect:
  running: 1
  workItems: [ { to: 'user:anna@example.com', text: 'The exit of anna@example.com on 2026-11-23 was not recorded. When was it?', added: [ 'role:hr' ] } ]
