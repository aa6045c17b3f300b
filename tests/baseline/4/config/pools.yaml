# Exclusive resources: each unit has at most one holder at a time. Flows can prefer units by their `attributes`.
# With `site: plant`, that building leases the units of a pool, also while it is cut off.
kind: pool
name: visitor-parking
units:
  - { name: V1, attributes: { ev: true } }
  - { name: V2, attributes: { ev: true } }
  - { name: V3, attributes: { ev: false } }
  - { name: V4, attributes: { ev: false } }
  - { name: V5, attributes: { ev: false } }
  - { name: V6, attributes: { ev: false } }
  - { name: V7, attributes: { ev: false } }
  - { name: V8, attributes: { ev: false } }
---
kind: pool
name: goods-docks
units:
  - { name: D1, attributes: { covered: true } }
  - { name: D2, attributes: { covered: true } }
  - { name: D3, attributes: { covered: false } }
---
kind: pool
name: meeting-rooms
units:
  - { name: orion, attributes: { seats: 8 } }
  - { name: vega, attributes: { seats: 4 } }
  - { name: lyra, attributes: { seats: 12 } }
