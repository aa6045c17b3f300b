# Settings of the flow `booked-visit` in the example buildings.
kind: settings
flow: spalla/booked-visit
enabled: true
values: { building: hq, rooms: [ orion, vega, lyra ] }
