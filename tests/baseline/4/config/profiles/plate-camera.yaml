# Reads number plates. The event `plate-seen` contains {plate, score}.
# As the reader of a barrier, which the key `opens` of the device names, it sends `presented` with {plate}, once for each vehicle and only if
# it is sure of the plate.
kind: profile
name: plate-camera
version: 2
title: Number plate camera
capabilities:
  - id: camera
    type: camera
    events:
      plate-seen: { title: A number plate was read }
      presented: { title: A vehicle waits at the barrier }
