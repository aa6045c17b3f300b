# Settings of the flow `cold-chain` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/cold-chain
site: plant
values:
  sensors: [ plant/cold-room-1 ]
  spare_rooms: spare-cold-rooms
  facility_staff: facility
  stores_staff: stores
  quality_staff: quality
