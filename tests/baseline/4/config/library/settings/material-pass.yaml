# Settings of the flow `material-pass` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/material-pass
values:
  stores_staff: stores
  managers: facility-manager
