# Tests of the flow `open-door`. Those of `lockdown` have it during a lockdown.
scenario: A guard opens a door once
given:
  resources: [ ../site-flows/open-door.yaml, ../profiles, ../three-buildings/devices.yaml, ../people.yaml ]
  site: hq
when:
  - start: { flow: spalla/open-door, input: { door: hq/turnstile-1, command: open, reason: Delivery } }
expect:
  status: completed
  deviceCommands: [ hq/turnstile-1 open ]
