# Reads number plates. The event `plate-seen` contains {plate, score}.
kind: profile
name: plate-camera
version: 1
title: Number plate camera
capabilities:
  - id: camera
    type: camera
    events:
      plate-seen: { title: A number plate was read }
