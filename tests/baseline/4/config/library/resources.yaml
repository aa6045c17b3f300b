# What the flows of the library use besides the other files in `config`: copy what you need, and change the names to yours.
# gateway/docs/reference/library.md says which flow needs what.

# Keys and assets that are lent: one pool for each kind, one unit for each piece.
kind: pool
name: key-server-room
units: [ { name: S1 } ]
---
kind: pool
name: loan-laptops
units: [ { name: L1 }, { name: L2 }, { name: L3 } ]
---
kind: pool
name: car-park
site: hq
units: [ { name: P1 }, { name: P2 }, { name: P3 }, { name: P4 } ]
---
# Free space in other cold rooms, for goods from a cold room that fails.
kind: pool
name: spare-cold-rooms
site: plant
units: [ { name: cold-2 }, { name: cold-3 } ]
---
kind: device
id: hq/checkpoint-gate
profile: checkpoint
title: Checkpoint at the gate
---
kind: device
id: hq/checkpoint-roof
profile: checkpoint
title: Checkpoint on the roof
---
kind: device
id: hq/checkpoint-cellar
profile: checkpoint
title: Checkpoint in the cellar
---
kind: device
id: hq/parking-camera-in
profile: plate-camera
title: Camera at the entrance of the car park
---
kind: device
id: hq/parking-camera-out
profile: plate-camera
title: Camera at the exit of the car park
---
kind: device
id: hq/parking-barrier-out
profile: parking-barrier
title: Exit of the car park
egress: mechanical
---
kind: device
id: plant/pump-1
profile: vibration-sensor
title: Cooling pump 1
---
kind: device
id: plant/cold-room-1
profile: temperature-sensor
title: Cold room 1
---
kind: person
id: gil@example.com
name: Gil Guard
roles: [ guard ]
contact: { email: gil@example.com }
---
kind: person
id: hana@example.com
name: Hana HR
roles: [ hr ]
contact: { email: hana@example.com }
---
kind: person
id: quinn@example.com
name: Quinn Quality
roles: [ quality ]
contact: { email: quinn@example.com }
---
# The policy `contractors` checks the certificates. Each date is the last valid day.
kind: person
id: carl@contractor.example
name: Carl Contractor
roles: [ contractor ]
certificates: { insurance: '2027-03-31', safety-briefing: '2027-01-15' }
