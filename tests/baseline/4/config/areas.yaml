# Groups of doors that can be granted together. List the devices that open (turnstiles, locks, barriers), not the readers next to them.
kind: area
name: main-entrance
doors: [ hq/turnstile-1, hq/turnstile-2 ]
# A photo of a QR code admits one person. `spalla area forgive` resets a visitor whose passage was not recorded.
anti_passback: { rule: hard }
---
kind: area
name: car-park
doors: [ hq/parking-barrier ]
---
kind: area
name: room/orion
doors: [ hq/lock-orion ]
---
kind: area
name: room/vega
doors: [ hq/lock-vega ]
---
kind: area
name: room/lyra
doors: [ hq/lock-lyra ]
---
kind: area
name: plant
doors: [ plant/turnstile-1, plant/lock-office ]
---
kind: area
name: depot
doors: [ depot/turnstile-1, depot/lock-office ]
