# Tests of the flow `door-open`.
scenario: A door that stays open is reported once, until it is closed
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.telemetry.open, source: /sites/hq/devices/contact-orion, data: { value: true } }
  - wait: PT5M
  # The contact repeats its state.
  - event: { type: spalla.telemetry.open, source: /sites/hq/devices/contact-orion, data: { value: true } }
  - expect: { running: 0 }
  - wait: PT5M
  - expect: { running: 1, workItems: [ { to: 'role:guard', kind: task } ] }
  - event: { type: spalla.telemetry.open, source: /sites/hq/devices/contact-orion, data: { value: false } }
expect:
  status: completed
  output: { source: /sites/hq/devices/contact-orion, endedBy: closed }
  released: true
---
scenario: A door that is closed in time is not reported
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.telemetry.open, source: /sites/hq/devices/contact-orion, data: { value: true } }
  - wait: PT9M
  - event: { type: spalla.telemetry.open, source: /sites/hq/devices/contact-orion, data: { value: false } }
  - wait: PT1H
expect:
  running: 0
