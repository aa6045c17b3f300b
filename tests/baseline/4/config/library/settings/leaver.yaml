# Settings of the flow `leaver` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/leaver
values: { hr_staff: hr, tickets: tickets }
