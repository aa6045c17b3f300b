# Roles of this organisation, in addition to the default ones. Fire wardens see who may be inside their building, and mark people at the muster
# point.
kind: role
name: fire-warden-hq
title: Fire warden, headquarters
allows: [ view, approve ]
sites: [ hq ]
---
kind: role
name: fire-warden-plant
title: Fire warden, plant
allows: [ view, approve ]
sites: [ plant ]
---
kind: role
name: fire-warden-depot
title: Fire warden, depot
allows: [ view, approve ]
sites: [ depot ]
