# A camera of a Frigate server as the reader of a barrier, which the key `opens` of the device names. It must see only the lane in front of the
# barrier. Anyone can copy a number plate: use it for car parks, not for doors.
kind: profile
name: frigate-plate-reader
version: 1
title: Frigate camera as a number plate reader
capabilities:
  - id: reader
    type: reader
    events:
      presented: { title: A vehicle waits at the barrier }
convention:
  parameters:
    root: { title: topic_prefix of Frigate, default: frigate }
    camera: { title: Name of the camera in Frigate, default: '{name}' }
    score_min: { title: 'Minimum score, 0 to 1', default: '0.9' }
  availability:
    - { topic: '{root}/available', online: . == "online" }
  events:
    presented:
      - topic: '{root}/tracked_object_update'
        when: >-
          .type == "lpr" and .camera == $device.parameters.camera and .score >= ($device.parameters.score_min | tonumber)
        data: '{ plate }'
        id: '"\(.id)-\(.plate)"'
        time: .timestamp * 1000 | floor
