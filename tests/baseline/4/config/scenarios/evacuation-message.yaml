# Tests of the flow `evacuation-message`, which `fire-release` starts.
scenario: A building that no evacuation reaches sends the message itself
given:
  resources: [ ../site-flows/fire-release.yaml, ../three-buildings/devices.yaml, ../people.yaml ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: {} }
  - expect: { deviceCommands: { release: 4 }, notCalled: [ { function: notify.broadcast } ] }
  - wait: PT3S
expect:
  instance: evacuation-message
  status: completed
  called: [ { function: notify.broadcast, with: { to: 'site:plant', template: evacuate-now, data: { onlyAfterDrill: false } } } ]
---
scenario: A further alarm of the same panel only corrects the message of a drill
given:
  resources: [ ../site-flows/fire-release.yaml, ../three-buildings/devices.yaml, ../people.yaml ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: {} }
  - wait: PT1M
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: {} }
  - wait: PT3S
expect:
  called: [ { function: notify.broadcast, with: { data: { onlyAfterDrill: true } } } ]
---
scenario: 'The message fails: the doors stay released, and the all-clear is asked for'
given:
  resources: [ ../site-flows/fire-release.yaml, ../three-buildings/devices.yaml, ../people.yaml ]
  responses: [ { function: notify.broadcast, error: communication } ]
when:
  - event: { type: spalla.device.fire-confirmed, source: /sites/plant/devices/fire-panel, data: {} }
  - wait: PT1M
expect:
  running: 1
  deviceCommands: { release: 4, resume: 0 }
  workItems: [ { kind: approval } ]
