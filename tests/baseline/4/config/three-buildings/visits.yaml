# How the headquarters receive visitors.
kind: settings
flow: spalla/visitor
site: hq
values:
  id_check: scanner
  parking_spaces: [ V3, V4, V5, V6, V7, V8 ]
  charging_spaces: [ V1, V2 ]
  workbook: visitor-register
---
kind: settings
flow: spalla/visitor
site: plant
values: { entrances: [ plant/turnstile-1 ], car_park: [] }
---
kind: settings
flow: spalla/visitor
site: depot
values: { entrances: [ depot/turnstile-1 ], car_park: [] }
