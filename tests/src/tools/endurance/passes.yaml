# Passes that are issued during an upgrade. The previous release must accept it.
{ kind: area, name: entrances, doors: ENTRANCES }
---
document: { dsl: '1.0.3', namespace: endurance, name: pass, version: '1.0.0' }
do:
  - issue:
      call: credential.issue:1.0.0@default
      with: { holder: '${ $workflow.input.holder }', validFrom: '${ $workflow.input.from }', validUntil: '${ $workflow.input.until }' }
      export: { as: '{ credential: .credentialId }' }
  - grant:
      call: access.grant:1.0.0@default
      with: { credential: '${ $context.credential }', area: entrances, from: '${ $workflow.input.from }' }
      export: { as: '$context + { granted: true }' }
  - keep: { listen: { to: { one: { with: { type: endurance.end } } } } }
  - revoke:
      call: credential.revoke:1.0.0@default
      with: { credential: '${ $context.credential }' }
---
document: { dsl: '1.0.3', namespace: endurance, name: end, version: '1.0.0' }
do:
  - announce: { emit: { event: { with: { type: endurance.end, source: /endurance, data: {} } } } }
