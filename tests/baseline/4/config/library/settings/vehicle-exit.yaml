# Settings of the flow `vehicle-exit` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/vehicle-exit
site: hq
values:
  barriers: [ hq/parking-barrier-out ]
---
kind: settings
flow: spalla/vehicle-exit
site: plant
values:
  barriers: [ plant/goods-barrier-out ]
