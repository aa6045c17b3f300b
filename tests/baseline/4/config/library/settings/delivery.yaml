# Settings of the flow `delivery` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/delivery
site: plant
values:
  camera: plant/goods-camera
  entry_barrier: plant/goods-barrier-in
  docks: goods-docks
  stores_staff: stores
  managers: facility-manager
