# Tests of the flow `sensor-limit`.
scenario: 'The facility staff respond; a second reading does not start another instance'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/depot/devices/temperature-1, data: { value: 31 } }
  - event: { type: spalla.telemetry.temperature, source: /sites/depot/devices/temperature-1, data: { value: 32 } }
  - expect: { running: 1, workItems: [ { to: 'role:facility', kind: task, text: 'Too warm at /sites/depot/devices/temperature-1: 31 degrees' } ] }
  - person: { who: fay@example.com, complete: {} }
  - expect: { at: [ coolDown ] }
  - wait: PT1M
expect:
  status: completed
  output: { source: /sites/depot/devices/temperature-1, answeredBy: 'user:fay@example.com' }
  emitted: [ { type: spalla.sensor.limit-closed } ]
  released: true
---
scenario: A reading within the limit does not start the flow
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/depot/devices/temperature-1, data: { value: 27 } }
expect:
  running: 0
---
scenario: 'The facility staff do not respond: their manager does'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/depot/devices/temperature-1, data: { value: 31 } }
  - wait: PT2M
  - expect: { workItems: [ { to: 'role:facility-manager', kind: task } ] }
  - person: { who: max@example.com, complete: {} }
  - wait: PT1M
expect:
  status: completed
  output: { answeredBy: 'user:max@example.com' }
  released: true
---
scenario: 'No one responds: the instance ends, and the next reading starts a new one'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/depot/devices/temperature-1, data: { value: 31 } }
  - wait: PT8M
  - expect: { status: completed, output: { answeredBy: null }, released: true }
  - event: { type: spalla.telemetry.temperature, source: /sites/depot/devices/temperature-1, data: { value: 30 } }
expect:
  running: 1
---
scenario: Each sensor has an instance of its own
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../three-buildings/flow-settings.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.telemetry.temperature, source: /sites/depot/devices/temperature-1, data: { value: 31 } }
  - event: { type: spalla.telemetry.temperature, source: /sites/hq/devices/temperature-1, data: { value: 28 } }
expect:
  running: 2
