# Settings of the flow `excursion` in the example buildings, and a monitor that starts it. Its scenarios use them.
kind: settings
flow: spalla/excursion
site: plant
values:
  spare_rooms: spare-cold-rooms
  facility_staff: facility
  stores_staff: stores
---
kind: monitor
name: plant/cold-store
title: Cold store
when:
  - { device: plant/cold-room-1, property: temperature, is: above, value: 8 }
for: PT10M
review: quality
keep: { days: 730 }
