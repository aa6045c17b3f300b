# Tests of the flows `lockdown` and `open-door`.
scenario: All doors stay locked until the lockdown is ended
given:
  resources: [ ../site-flows, ../profiles, ../three-buildings/devices.yaml, ../people.yaml ]
when:
  # The end of an earlier lockdown does not end this one.
  - event: { type: spalla.site.lockdown-ended, source: /sites/hq, data: {} }
  - wait: PT1S
  - start: { flow: spalla/lockdown, input: { site: hq, reason: A person with a weapon } }
  - wait: PT1H
  - expect: { status: running }
  - event: { type: spalla.site.lockdown-ended, source: /sites/hq, data: {} }
expect:
  status: completed
  output: { site: hq, outcome: ended }
---
scenario: A lockdown ends by itself at its end time, which a guard can change
given:
  clock: '2026-12-17T09:00:00Z'
  resources: [ ../site-flows, ../profiles, ../three-buildings/devices.yaml, ../people.yaml ]
when:
  - start: { flow: spalla/lockdown, input: { site: hq, reason: A person with a weapon, until: '2026-12-17T12:00:00Z' } }
  - wait: PT1H
  - event: { type: spalla.site.lockdown-ended, source: /sites/hq, data: { until: '2026-12-17T18:00:00Z' } }
  - wait: PT7H
  - expect: { status: running }
  - wait: PT1H1M
expect:
  status: completed
  output: { site: hq, outcome: ended }
---
scenario: An end counts that arrives while the doors are still being locked
given:
  resources: [ ../site-flows, ../profiles, ../three-buildings/devices.yaml, ../people.yaml ]
  silent: [ hq/lock-orion ]
when:
  - start: { flow: spalla/lockdown, input: { site: hq, reason: Pressed by mistake } }
  - wait: PT1S
  - event: { type: spalla.site.lockdown-ended, source: /sites/hq, data: {} }
  - wait: PT1M
expect:
  status: completed
---
scenario: A door that is locked down stays shut, and the guard learns why
given:
  resources: [ ../site-flows, ../profiles, ../three-buildings/devices.yaml, ../people.yaml ]
  responses:
    - { function: device.command, error: refused }
when:
  - start: { flow: spalla/open-door, input: { door: hq/turnstile-1, command: open, reason: Delivery } }
expect:
  status: faulted
