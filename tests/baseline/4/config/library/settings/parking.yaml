# Settings of the flow `parking` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/parking
site: hq
values:
  entry_camera: hq/parking-camera-in
  exit_camera: hq/parking-camera-out
  entry_barrier: hq/parking-barrier
  spots: car-park
