document: { dsl: '1.0.3', namespace: baseline, name: old-values, version: '1.0.0' }
do:
  - plain:
      call: device.command:1.0.0@default
      with: { target: hq/bell, command: ring }
      export: { as: '{ plain: (.status == "transported"), ownWord: ($workflow.input.status == "transported") }' }
  - shaped:
      call: device.command:1.0.0@default
      with: { target: 'group:bells', command: ring }
      output: { as: { member: '${ .detail["hq/bell"].said }' } }
      export: { as: $context + . }
  - denial:
      listen: { to: { one: { with: { type: spalla.access.denied, data: '${ .reason == "offline-lease" }' } } } }
      timeout: { after: { minutes: 1 } }
output: { as: $context }
