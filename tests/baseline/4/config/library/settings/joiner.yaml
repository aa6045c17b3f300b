# Settings of the flow `joiner` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/joiner
values: { hr_staff: hr, tickets: tickets }
