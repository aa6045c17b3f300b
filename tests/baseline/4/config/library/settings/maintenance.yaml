# Settings of the flow `maintenance` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/maintenance
values:
  stores_staff: stores
  managers: facility-manager
