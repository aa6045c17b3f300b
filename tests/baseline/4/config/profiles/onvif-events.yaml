# The events of a camera, which the gateway fetches over ONVIF. Settings on the camera: enable ONVIF and the detections, and create an ONVIF
# user. For a camera that publishes over MQTT, see `onvif-camera`.
kind: profile
name: onvif-events
version: 2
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
      loitering: { title: Something stays in an area }
      object-changed: { title: An object was left or removed }
      input-triggered: { title: An input of the camera has turned on }
      tampered: { title: The camera was covered or moved, alarm: true }
      hazard: { title: 'Gas, water or another hazard', alarm: true }
      duress: { title: A door was opened under duress, alarm: true }
      power-fault: { title: Mains power or battery has failed, alarm: true }
driver:
  protocol: onvif
  reported_as:
    motion: &motion [VideoSource/MotionAlarm, RuleEngine/CellMotionDetector/Motion, RuleEngine/MotionRegionDetector/Motion]
    motion-started: *motion
    line-crossed: [RuleEngine/LineDetector/Crossed]
    area-entered: [RuleEngine/FieldDetector/ObjectsInside]
    loitering: [RuleEngine/LoiteringDetector/ObjectIsLoitering]
    object-changed: [RuleEngine/ObjectAbandoned, RuleEngine/ObjectRemoved]
    input-triggered: [Device/Trigger/DigitalInput]
    tampered: [RuleEngine/TamperDetector/Tamper, 'VideoSource/GlobalSceneChange*', 'VideoSource/ImageTooDark*', 'VideoSource/ImageTooBright*',
      'VideoSource/ImageTooBlurry*', 'VideoSource/SignalLoss*']
    hazard: [VideoSource/RadiometryAlarm, RuleEngine/Radiometry/TemperatureAlarm]
    duress: [AccessControl/Duress]
    power-fault: [Device/HardwareFailure/PowerSupplyFailure]
  ignored_codes:
    configuration: ['Configuration/*', 'Media/*', 'RecordingConfig/*', 'Advancedsecurity/*', 'AppMgmt/*', 'Schedule/*', 'VideoOutput/*']
    operation: ['Monitoring/*', 'RecordingHistory/*', 'PTZController/*', 'ActionEngine/*', 'EventBuffer/*', 'VideoDecoder/*',
      'Device/OperationMode/*', 'Device/SecurityPolicy/*', Device/Trigger/Relay]
    health-of-the-camera: ['Device/HardwareFailure/*', 'Device/Sensor/*', VideoSource/ImpairedVisibility]
    measurements: ['VideoAnalytics/Radiometry/*', 'RuleEngine/Radiometry/*', 'RuleEngine/CountAggregation/*', 'RuleEngine/ObjectTrack/*']
    recognition: ['RuleEngine/Recognition/*', 'RuleEngine/ObjectDetection/*', 'RuleEngine/AudioDetector/*', 'AudioAnalytics/*']
    doors-that-a-camera-cannot-report: ['AccessControl/*', 'AccessPoint/*', 'Door/*', 'Credential/*']
