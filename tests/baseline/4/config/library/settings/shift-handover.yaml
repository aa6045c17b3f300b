# Settings of the flow `shift-handover` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/shift-handover
site: hq
values:
  managers: facility-manager
