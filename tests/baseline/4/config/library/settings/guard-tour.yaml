# Settings of the flow `guard-tour` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/guard-tour
site: hq
values:
  checkpoints: [ hq/checkpoint-gate, hq/checkpoint-roof, hq/checkpoint-cellar ]
  facility_staff: facility
  managers: facility-manager
