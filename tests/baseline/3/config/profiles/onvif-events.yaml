# The events of a camera, which the gateway fetches over ONVIF. Settings on the camera: enable ONVIF and the detections, and create an ONVIF
# user. For a camera that publishes over MQTT, see `onvif-camera`.
kind: profile
name: onvif-events
version: 1
title: ONVIF camera
capabilities:
  - id: camera
    type: camera
    state:
      motion: {}
    events:
      motion-started: { title: Something moves }
      line-crossed: { title: Something crossed a line }
      area-entered: { title: Something entered an area }
      tampered: { title: The camera was covered or moved, alarm: true }
driver:
  protocol: onvif
  reported_as:
    motion: &motion [VideoSource/MotionAlarm, RuleEngine/CellMotionDetector/Motion, RuleEngine/MotionRegionDetector/Motion]
    motion-started: *motion
    line-crossed: [RuleEngine/LineDetector/Crossed]
    area-entered: [RuleEngine/FieldDetector/ObjectsInside]
    tampered: [RuleEngine/TamperDetector/Tamper, 'VideoSource/GlobalSceneChange/*']
