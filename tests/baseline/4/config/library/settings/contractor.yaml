# Settings of the flow `contractor` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/contractor
values:
  facility_staff: facility
  fire_chiefs: fire-chief
