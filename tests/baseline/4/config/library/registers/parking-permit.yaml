kind: register
name: parking-permit
title: Parking permits
owner: operator
key: plate
fields:
  - { name: plate, type: plate, title: Number plate, required: true, personal: true }
  - { name: holder, title: Holder of the permit, personal: true }
