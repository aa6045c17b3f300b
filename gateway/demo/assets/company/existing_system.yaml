# The stairs of the headquarters keep the access control that they had before Spalla: the controller in `hikvision`. ADDRESS is replaced.
kind: connection
name: stairs
title: Hikvision
connector: hikvision
parameters: { url: ADDRESS }
secrets: { login: stairs }
reachable_from: [ hq ]
access:
  ids: { from: 90000000, to: 90999999 }
  levels: { hq/stairs: '1' }
---
kind: device
id: hq/stairs
title: Stairs
profile: hikvision-door
connection: stairs
parameters: { door: '1' }
inner: true
egress: mechanical
---
{ kind: access-rule, name: stairs, title: Staff on the stairs, everybody: true, doors: [ hq/stairs ] }
---
kind: settings
flow: spalla/visitor
site: hq
values:
  entrances: [ main-entrance, hq/stairs ]
  id_check: scanner
  barrier_before_check_in: true
  parking_spaces: [ V3, V4, V5, V6, V7, V8 ]
  charging_spaces: [ V1, V2 ]
  workbook: visitor-register
