# A door that is unlocked gets its next command after half of its pulse, so a long pulse would look like an outage.
kind: profile
name: quick-lock
version: 1
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    events:
      exit-requested: {}
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 400 } }, ack: done }
---
kind: profile
name: leak-detector
version: 1
capabilities:
  - id: floor
    type: sensor
    events:
      wet: {}
    commands:
      beep: { class: neutral, expiry_ms: 3000, ack: done }
---
{ kind: site, name: hq, time_zone: Europe/Berlin }
---
{ kind: person, id: ida, name: Ida, cards: [ '4711' ] }
---
{ kind: person, id: gus, name: Gus, roles: [ guard ] }
---
{ kind: person, id: olga, name: Olga, roles: [ operator ], contact: { email: olga@example.com } }
---
{ kind: device, id: hq/entrance, profile: quick-lock, egress: mechanical }
---
{ kind: device, id: hq/lobby, profile: quick-lock, egress: mechanical }
---
{ kind: device, id: hq/exit, profile: quick-lock, egress: mechanical }
---
{ kind: device, id: hq/back-door, profile: quick-lock, egress: mechanical }
---
{ kind: device, id: hq/vault, profile: room-lock, egress: mechanical }
---
{ kind: device, id: hq/reader, profile: card-reader, opens: hq/entrance }
---
{ kind: device, id: hq/qr-reader, profile: qr-reader, opens: hq/lobby }
---
{ kind: device, id: hq/exit-reader, profile: card-reader, opens: hq/exit, direction: out }
---
{ kind: device, id: hq/panel, profile: fire-panel }
---
{ kind: device, id: hq/leak, profile: leak-detector }
---
# It never connects. "Add a door" shows its settings.
{ kind: device, id: hq/side-door, profile: tasmota-strike, egress: mechanical }
---
{ kind: area, name: lobby, doors: [ hq/lobby ] }
---
# Only this area is locked down, so that the other doors go on.
{ kind: area, name: vault, doors: [ hq/vault ] }
---
{ kind: access-rule, name: staff, everybody: true, doors: [ hq/entrance, hq/exit ] }
---
document: { dsl: '1.0.3', namespace: availability, name: pass, version: '1.0.0' }
do:
  - issue:
      call: credential.issue:1.0.0@default
      with: { holder: vera, validUntil: '${ $workflow.input.until }' }
      export: { as: '{ credential: .credentialId }' }
  - grant:
      call: access.grant:1.0.0@default
      with: { credential: '${ $context.credential }', area: lobby }
      export: { as: '$context + { granted: true }' }
  - keep: { wait: { hours: 48 } }
---
document: { dsl: '1.0.3', namespace: availability, name: leak, version: '1.0.0', metadata: { spalla/scope: site } }
schedule: { on: { one: { with: { type: spalla.device.wet } } } }
do:
  - warn:
      try:
        - beep: { call: device.command:1.0.0@default, with: { target: hq/leak, command: beep } }
      catch: { do: [ { giveUp: { set: { warned: false } } } ] }
