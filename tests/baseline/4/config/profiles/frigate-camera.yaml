# One camera of a Frigate server. A tracked object causes one event when it is first detected; later updates are ignored.
kind: profile
name: frigate-camera
version: 1
title: Camera with object detection
capabilities:
  - id: camera
    type: camera
    state:
      detect: { stale_after_ms: 86400000 }
      people: { stale_after_ms: 3600000 }
    events:
      object-seen: { title: An object was detected }
      plate-seen: { title: A number plate was read }
      face-seen: { title: A face was recognised }
    commands:
      detect-on: { class: neutral, expiry_ms: 10000, ack: done }
      detect-off: { class: neutral, expiry_ms: 10000, ack: done }
convention:
  parameters:
    root: { title: topic_prefix of Frigate, default: frigate }
    camera: { title: Name of the camera in Frigate, default: '{name}' }
    # Plates and faces with a lower score are ignored.
    score_min: { title: 'Minimum score, 0 to 1', default: '0.8' }
  availability:
    - { topic: '{root}/available', online: . == "online" }
    - { topic: '{root}/{camera}/status/detect', online: . != "offline" }
  state:
    detect: [{ topic: '{root}/{camera}/detect/state', value: . == "ON" }]
    people: [{ topic: '{root}/{camera}/person', value: . }]
  events:
    object-seen:
      - topic: '{root}/events'
        when: .type == "new" and .after.camera == $device.parameters.camera and (.after.false_positive | not)
        data: '.after | { label, score, zones: .current_zones, plate: .recognized_license_plate }'
        id: .after.id
        time: .after.start_time * 1000 | floor
    plate-seen:
      - topic: '{root}/tracked_object_update'
        when: >-
          .type == "lpr" and .camera == $device.parameters.camera and .score >= ($device.parameters.score_min | tonumber)
        data: '{ plate, confidence: .score, name }'
        id: '"\(.id)-\(.plate)"'
        time: .timestamp * 1000 | floor
    face-seen:
      - topic: '{root}/tracked_object_update'
        when: >-
          .type == "face" and .camera == $device.parameters.camera and .score >= ($device.parameters.score_min | tonumber)
        data: '{ name, confidence: .score }'
        id: '"\(.id)-\(.name)"'
        time: .timestamp * 1000 | floor
  commands:
    detect-on:
      publish: { topic: '{root}/{camera}/detect/set', payload: '"ON"' }
      acks: [{ topic: '{root}/{camera}/detect/state', status: 'if . == "ON" then "done" else null end', retained: true }]
    detect-off:
      publish: { topic: '{root}/{camera}/detect/set', payload: '"OFF"' }
      acks: [{ topic: '{root}/{camera}/detect/state', status: 'if . == "OFF" then "done" else null end', retained: true }]
