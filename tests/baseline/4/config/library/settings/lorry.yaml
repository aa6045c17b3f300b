# Settings of the flow `lorry` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/lorry
site: plant
values:
  camera: plant/goods-camera
  entry_barrier: plant/goods-barrier-in
  exit_barrier: plant/goods-barrier-out
  scale: plant/weighbridge
  docks: goods-docks
  erp: erp
  tickets: tickets
  stores_staff: stores
  managers: facility-manager
