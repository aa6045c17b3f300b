# Tests of the flows `lockdown`, `end-lockdown`, `open-door` and `open-for-responders`.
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
---
scenario: Every door gets the command of its profile, and a guard locks those by hand that do not confirm it
given:
  resources: [ ../site-flows, ../office ]
  silent: [ soho/lab ]
when:
  - start: { flow: spalla/lockdown, input: { site: soho, reason: A drill } }
  - wait: PT6S
  - expect:
      status: running
      deviceCommands: [ soho/front resume, soho/lab lockdown, soho/meeting lockdown ]
      workItems: [ { to: 'role:guard', data: { doors: [ soho/lab ] } } ]
  - person: { who: gwen@example.com, complete: {} }
  - event: { type: spalla.site.lockdown-ended, source: /sites/soho, data: { until: '2026-11-23T10:00:00Z' } }
  - expect: { status: running, workItems: [] }
  - wait: PT2H
expect:
  status: completed
  # The silent door may have received its lockdown.
  workItems: [ { to: 'role:guard', data: { doors: [ soho/lab ] } } ]
  released: true
---
scenario: A second lockdown extends the first
given:
  clock: '2026-12-17T09:00:00Z'
  resources: [ ../site-flows, ../office ]
when:
  - start: { flow: spalla/lockdown, input: { site: soho, reason: A drill, until: '2026-12-17T10:00:00Z' } }
  - start: { flow: spalla/lockdown, input: { site: soho, reason: A real threat, until: '2026-12-17T12:00:00Z' } }
  - wait: PT2H
  - expect: { running: 1, deviceCommands: [ soho/front resume, soho/lab lockdown, soho/meeting lockdown ] }
  - wait: PT1H1M
expect:
  running: 0
---
scenario: In a lockdown, a guard opens one door for responders
given:
  resources: [ ../site-flows, ../office ]
when:
  - start: { flow: spalla/lockdown, input: { site: soho, reason: A person with a weapon } }
  - start: { flow: spalla/open-for-responders, input: { door: soho/front, command: unlock, reason: Police } }
expect:
  instance: open-for-responders
  status: completed
  deviceCommands: { unlock: 1 }
---
scenario: A lockdown of a building without doors begins and ends without an incident
given:
  resources: [ ../site-flows ]
  site: annex
when:
  - start: { flow: spalla/lockdown, input: { site: annex, reason: A drill } }
  - expect: { status: running, deviceCommands: [] }
  - start: { flow: spalla/end-lockdown, input: { site: annex, reason: Over } }
expect:
  instance: lockdown
  status: completed
---
scenario: The end of the lockdown of another building does not end this one
given:
  resources: [ ../site-flows/lockdown.yaml, ../office ]
when:
  - start: { flow: spalla/lockdown, input: { site: soho, reason: A threat } }
  - event: { type: spalla.site.lockdown-ended, source: /sites/harlem, data: { site: harlem } }
  - expect: { running: 1 }
  - event: { type: spalla.site.lockdown-ended, source: /sites/soho, data: { site: soho } }
expect:
  running: 0
