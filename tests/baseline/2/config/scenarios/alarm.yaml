# Tests of the flow `alarm`.
scenario: A forced door waits for a guard, who notes the cause
given:
  resources: [ ../site-flows, ../profiles, ../three-buildings/devices.yaml, ../people.yaml ]
when:
  - event: { type: spalla.device.forced, source: /sites/plant/devices/turnstile-1, data: {} }
  - person: { who: gus@example.com, choose: acknowledge, comment: A delivery }
expect:
  status: completed
  output: { device: plant/turnstile-1, alarm: forced, by: 'user:gus@example.com', note: A delivery }
---
scenario: The same alarm starts nothing while it is open
given:
  resources: [ ../site-flows, ../profiles, ../three-buildings/devices.yaml, ../people.yaml ]
when:
  - event: { type: spalla.device.held, source: /sites/hq/devices/contact-orion, data: {} }
  - event: { type: spalla.device.held, source: /sites/hq/devices/contact-orion, data: {} }
  - expect: { workItems: [ { to: 'role:guard', kind: approval } ] }
