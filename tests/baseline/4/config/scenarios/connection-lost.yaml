# Tests of the flow `connection-lost`.
scenario: 'A guard patrols the building until the panel is back'
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.connection.lost, source: /sites/hq/devices/fire-panel, data: { device: hq/fire-panel, kinds: [ alarm ] } }
  - expect: { workItems: [ { to: 'role:guard', kind: task } ] }
  - event: { type: spalla.connection.restored, source: /sites/hq/devices/fire-panel, data: { device: hq/fire-panel } }
expect:
  status: completed
  output: { endedBy: restored }
  released: true
---
scenario: Other devices do not start the flow
given:
  resources: [ ../flows, ../profiles, ../three-buildings/devices.yaml, ../pools.yaml, ../people.yaml, ../areas.yaml ]
when:
  - event: { type: spalla.connection.lost, source: /sites/hq/devices/temperature-1, data: { device: hq/temperature-1, kinds: [ sensor ] } }
expect:
  running: 0
