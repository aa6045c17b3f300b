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
