# Tests of the flow `attendance`.
scenario: 'An employee comes and leaves: the stay is recorded in local time. Visitors, who have no declared card, are not recorded'
given:
  resources: [ ../flows/attendance.yaml, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, credentialId: c1 } }
  - expect: { running: 0 }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - wait: PT8H30M
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-2, data: { direction: out, card: '8165538', holder: anna@example.com } }
expect:
  status: completed
  output: { person: anna@example.com, day: '2026-11-23' }
  called: [ { function: sheet.appendRow, with: { workbook: attendance, values: { from: '10:00:00', until: '18:30:00' } } } ]
---
scenario: 'The exit is missing: a guard looks, and the employee enters the time'
given:
  resources: [ ../flows/attendance.yaml, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - wait: PT14H
  - person: { who: gus@example.com, choose: they have left }
  - person: { who: anna@example.com, complete: { until: '17:30' } }
expect:
  status: completed
  output: { until: '17:30' }
---
scenario: The employee is still at work and well
given:
  resources: [ ../flows/attendance.yaml, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - wait: PT14H
  - person: { who: gus@example.com, choose: they are OK and stay }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, card: '8165538', holder: anna@example.com } }
expect:
  status: completed
---
scenario: 'No one answers: the end is recorded as unknown'
given:
  resources: [ ../flows/attendance.yaml, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - wait: P4D
expect:
  status: completed
  output: { until: unknown }
---
scenario: 'The workbook cannot be written: HR enters the time by hand'
given:
  resources: [ ../flows/attendance.yaml, ../settings/attendance.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
  responses: [ { function: sheet.appendRow, error: configuration } ]
when:
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: in, card: '8165538', holder: anna@example.com } }
  - event: { type: spalla.device.passed, source: /sites/hq/devices/turnstile-1, data: { direction: out, card: '8165538', holder: anna@example.com } }
  - expect: { workItems: [ { to: 'role:hr' } ] }
  - person: { who: hana@example.com, complete: {} }
expect:
  status: completed
