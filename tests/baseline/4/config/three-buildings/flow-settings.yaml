# The values with which the three buildings use the ready flows. Applying this file also deploys these flows, from the library.
kind: settings
flow: spalla/evacuation
values:
  fire_chiefs: fire-chief
  buildings: [ depot, hq, plant ]
---
kind: settings
flow: spalla/evacuate-building
site: hq
values:
  fire_wardens: fire-warden-hq
---
kind: settings
flow: spalla/evacuate-building
site: plant
values:
  fire_wardens: fire-warden-plant
---
kind: settings
flow: spalla/evacuate-building
site: depot
values:
  fire_wardens: fire-warden-depot
---
kind: settings
flow: spalla/sensor-limit
values:
  facility_staff: facility
  managers: facility-manager
---
kind: settings
flow: spalla/goods-gate
site: plant
values:
  camera: plant/goods-camera
  entry_barrier: plant/goods-barrier-in
  exit_barrier: plant/goods-barrier-out
  scale: plant/weighbridge
  docks: goods-docks
  stores_staff: stores
  erp_url: http://127.0.0.1:8092/erp
  fleet_url: http://127.0.0.1:8091/fleet
