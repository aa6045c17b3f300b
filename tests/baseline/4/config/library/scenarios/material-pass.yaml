# Tests of the flow `material-pass`.
scenario: Returnable material leaves and comes back
given:
  resources: [ ../flows/material-pass.yaml, ../registers, ../settings/material-pass.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: material-pass, input: { pass: M1, carrier: anna@example.com, material: Oscilloscope 4711, returnBy: '2026-11-30T12:00:00Z' } }
  - person: { who: max@example.com, choose: approve }
  - person: { who: gus@example.com, complete: { matches: true } }
  - person: { who: sam@example.com, complete: { complete: true } }
expect:
  status: completed
  output: { outcome: returned }
  released: true
---
scenario: Material that does not come back leaves
given:
  resources: [ ../flows/material-pass.yaml, ../registers, ../settings/material-pass.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: material-pass, input: { pass: M1, carrier: anna@example.com, material: Oscilloscope 4711 } }
  - person: { who: max@example.com, choose: approve }
  - person: { who: gus@example.com, complete: { matches: true } }
expect:
  status: completed
  output: { outcome: taken out }
  released: true
---
scenario: 'The material does not match the pass: it stays, and the person leaves'
given:
  resources: [ ../flows/material-pass.yaml, ../registers, ../settings/material-pass.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: material-pass, input: { pass: M1, carrier: anna@example.com, material: Oscilloscope 4711, returnBy: '2026-11-30T12:00:00Z' } }
  - person: { who: max@example.com, choose: approve }
  - person: { who: gus@example.com, complete: { matches: false } }
  - person: { who: sam@example.com, complete: {} }
expect:
  status: completed
  output: { outcome: kept at the gate }
  released: true
---
scenario: The manager refuses
given:
  resources: [ ../flows/material-pass.yaml, ../registers, ../settings/material-pass.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: material-pass, input: { pass: M1, carrier: anna@example.com, material: Oscilloscope 4711 } }
  - person: { who: max@example.com, choose: reject }
expect:
  status: completed
  output: { outcome: refused }
  called: [ { function: notify.send, with: { to: 'user:anna@example.com', template: entry-refused } } ]
---
scenario: 'The manager does not answer: the owner learns of it, and nothing is allowed'
given:
  resources: [ ../flows/material-pass.yaml, ../registers, ../settings/material-pass.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: material-pass, input: { pass: M1, carrier: anna@example.com, material: Oscilloscope 4711 } }
  - wait: PT25H
expect:
  at: [ allow ]
  workItems: [ { to: 'role:facility-manager' }, { to: 'role:operator', data: { about: late } } ]
---
scenario: 'The pass is never used: the owner closes it'
given:
  resources: [ ../flows/material-pass.yaml, ../registers, ../settings/material-pass.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: material-pass, input: { pass: M1, carrier: anna@example.com, material: Oscilloscope 4711 } }
  - person: { who: max@example.com, choose: approve }
  - wait: PT49H
  - expect: { entry: { stage: Waits at the gate, late: true } }
  - entry: { action: close }
expect:
  status: cancelled
  workItems: []
---
scenario: 'The material is late: a reminder, a new date, and then it is written off'
given:
  resources: [ ../flows/material-pass.yaml, ../registers, ../settings/material-pass.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: material-pass, input: { pass: M1, carrier: anna@example.com, material: Oscilloscope 4711, returnBy: '2026-11-30T12:00:00Z' } }
  - person: { who: max@example.com, choose: approve }
  - person: { who: gus@example.com, complete: { matches: true } }
  - wait: P15D
  - expect: { called: [ { function: notify.send, with: { template: material-due } } ], entry: { stage: Missing, late: true }, workItems: [ { to: 'role:facility-manager' } ] }
  - person: { who: max@example.com, choose: wait until the new date, complete: { returnBy: '2027-01-05T12:00:00Z' } }
  - expect: { entry: { stage: Out } }
  - wait: P36D
  - person: { who: max@example.com, choose: write it off }
expect:
  status: completed
  output: { outcome: written off }
  released: true
---
scenario: 'The material comes back incomplete: it stays out, until the manager decides'
given:
  resources: [ ../flows/material-pass.yaml, ../registers, ../settings/material-pass.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: material-pass, input: { pass: M1, carrier: anna@example.com, material: Oscilloscope 4711, returnBy: '2026-11-30T12:00:00Z' } }
  - person: { who: max@example.com, choose: approve }
  - person: { who: gus@example.com, complete: { matches: true } }
  - person: { who: sam@example.com, complete: { complete: false } }
  - expect: { entry: { stage: Out } }
  - wait: P15D
  - expect: { workItems: [ { to: 'role:facility-manager', text: 'Material of the pass M1 is overdue. What now? Oscilloscope 4711' } ] }
  - person: { who: max@example.com, choose: write it off }
expect:
  status: completed
  output: { outcome: written off }
---
scenario: 'A part comes back, and the rest is overdue: the register says what is out, and where'
given:
  resources: [ ../flows/material-pass.yaml, ../registers, ../settings/material-pass.yaml, ../resources.yaml, ../../profiles, ../../three-buildings/devices.yaml, ../../pools.yaml, ../../people.yaml, ../../areas.yaml, ../../sites.yaml ]
when:
  - start: { flow: material-pass, input: { pass: M1, carrier: anna@example.com, material: Two gear motors, recipient: Motor Works, returnBy: '2026-11-30T12:00:00Z' } }
  - person: { who: max@example.com, choose: approve }
  - person: { who: gus@example.com, complete: { matches: true } }
  - person: { who: sam@example.com, complete: { complete: false, outstanding: One gear motor } }
  - wait: P8D
expect:
  entry: { stage: Out, late: true, values: { outstanding: One gear motor, recipient: Motor Works } }
  workItems: [ { text: Take back from anna@example.com. One gear motor (M1) }, { data: { about: late } } ]
