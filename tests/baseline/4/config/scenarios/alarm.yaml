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
scenario: The profile says what else is an alarm
given:
  resources: [ ../site-flows/alarm.yaml, ../three-buildings/devices.yaml, ../people.yaml ]
  site: hq
when:
  - event: { type: spalla.device.humming, source: /sites/hq/devices/lock-orion, data: {} }
  - expect: { running: 0 }
  - event: { type: spalla.device.abduction, source: /sites/hq/devices/lock-orion, data: {}, extensions: { alarm: true } }
  - person: { who: gus@example.com, choose: acknowledge }
expect:
  status: completed
  output: { device: hq/lock-orion, alarm: abduction }
---
scenario: The same alarm starts nothing while it is open
given:
  resources: [ ../site-flows, ../profiles, ../three-buildings/devices.yaml, ../people.yaml ]
when:
  - event: { type: spalla.device.held, source: /sites/hq/devices/contact-orion, data: {} }
  - event: { type: spalla.device.held, source: /sites/hq/devices/contact-orion, data: {} }
  - expect: { workItems: [ { to: 'role:guard', kind: approval } ] }
---
scenario: Each person who enters with ended access has an alarm of their own
given:
  resources: [ ../site-flows/alarm.yaml, ../three-buildings/devices.yaml, ../people.yaml ]
  site: hq
when:
  - event: { type: spalla.device.ended-access, source: /sites/hq/devices/lock-orion, data: { holder: kai } }
  - event: { type: spalla.device.ended-access, source: /sites/hq/devices/lock-orion, data: { holder: kai } }
  - event: { type: spalla.device.ended-access, source: /sites/hq/devices/lock-orion, data: { credentialId: pass-1 } }
expect:
  running: 2
---
scenario: A door without a connection is an alarm, and another device only if it was chosen
given:
  resources: [ ../site-flows/alarm.yaml, ../three-buildings/devices.yaml, ../people.yaml ]
  site: hq
  settings: { alarm: { devices: [ hq/temperature-2 ] } }
when:
  - event: { type: spalla.connection.lost, source: /sites/hq/devices/temperature-1, data: { device: hq/temperature-1, kinds: [ sensor ] } }
  - expect: { running: 0 }
  - event: { type: spalla.connection.lost, source: /sites/hq/devices/temperature-2, data: { device: hq/temperature-2, kinds: [ sensor ] } }
  - event: { type: spalla.connection.lost, source: /sites/hq/devices/lock-orion, data: { device: hq/lock-orion, kinds: [ lock ] } }
expect:
  running: 2
---
scenario: When a door is connected again, only its alarm about the connection ends
given:
  resources: [ ../site-flows/alarm.yaml, ../three-buildings/devices.yaml, ../people.yaml ]
  site: hq
when:
  - event: { type: spalla.connection.lost, source: /sites/hq/devices/lock-orion, data: { device: hq/lock-orion, kinds: [ lock ] } }
  - event: { type: spalla.device.forced, source: /sites/hq/devices/lock-orion, data: {} }
  - event: { type: spalla.connection.restored, source: /sites/hq/devices/turnstile-1, data: {} }
  - expect: { running: 2 }
  - event: { type: spalla.connection.restored, source: /sites/hq/devices/lock-orion, data: {} }
expect:
  running: 1
---
scenario: A guard acknowledges that a door has no connection
given:
  resources: [ ../site-flows/alarm.yaml, ../three-buildings/devices.yaml, ../people.yaml ]
  site: plant
when:
  - event: { type: spalla.connection.lost, source: /sites/plant/devices/turnstile-1, data: { device: plant/turnstile-1, kinds: [ lock ] } }
  - person: { who: gus@example.com, choose: acknowledge, comment: Under repair }
expect:
  status: completed
  output: { alarm: lost, note: Under repair }
