# Settings of the flow `key-loan` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/key-loan
values:
  facility_staff: facility
