# An ESP-RFID door controller (firmware 1.3 and later). All controllers share one topic and name the door in the payload. Each needs a login of its own, so that it
# receives only its own commands and cannot impersonate another controller.
kind: profile
name: esp-rfid
version: 3
title: ESP-RFID door controller
# The controller sends each message at once or never. Without a time server, `time` counts the seconds since it started.
stores_events: false
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    commands:
      # The controller does not acknowledge commands. The door contact confirms that the door opened.
      open:
        class: opening
        expiry_ms: 3000
        bound: { device: { pulse_ms: 5000 } }
        ack: none
        confirm: { property: open, becomes: true, within_ms: 8000 }
    events:
      exit-requested: { title: The exit button was pressed }
  - id: reader
    type: reader
    events:
      admitted: { title: The controller granted access }
      refused: { title: The controller denied access }
  - id: contact
    type: sensor
    state:
      open: { stale_after_ms: 600000 }
# The relay is momentary, and no command suspends the cards that the controller stores. If it stores none, set
# `modes: { locked_down: gateway }` at the door.
modes:
  released: { covered_by: none }
  locked_down: { covered_by: none }
  unlocked: { covered_by: none }
  normal: { covered_by: device }
convention:
  parameters:
    topic: { title: MQTT topic of the controller, default: /rfid }
    # Firmware before 2.0 receives commands on `topic` itself.
    commands: { title: Topic on which it receives commands, default: /rfid/cmd }
    door: { title: Host name of the controller, default: '{name}' }
    ip: { title: IP address of the controller }
  availability:
    - topic: '{topic}/send'
      # The name of the field and the spelling differ between versions. A message without a name comes from the controller of this login.
      when: (.type == "heartbeat" or .type == "hearthbeat" or .type == "boot") and (.door // .hostname // $device.parameters.door) == $device.parameters.door
      online: 'true'
  state:
    open:
      - topic: '{topic}/send'
        when: .type == "INFO" and .src == "door" and (.door // .hostname // $device.parameters.door) == $device.parameters.door
        value: 'if .desc == "Door Open" then true elif .desc == "Door Closed" then false else "unknown" end'
        time: .time * 1000
  events:
    # Firmware 2 reports its button and the command `opendoor` as an access with a blank `uid`.
    exit-requested:
      - topic: '{topic}/send'
        when: >-
          .type == "access" and (.door // .hostname // $device.parameters.door) == $device.parameters.door
          and .uid == " " and .username == "Button"
        data: '{ opened: true }'
        id: '"\(.time)-exit"'
        time: .time * 1000
    admitted:
      - topic: '{topic}/send'
        when: >-
          .type == "access" and (.door // .hostname // $device.parameters.door) == $device.parameters.door
          and .uid != " " and (.isKnown // .isknown | tostring) == "true" and (.access | if type == "array" then . else [.] end | any(. == "Always" or . == "Admin"))
        data: >-
          { card: .uid, name: .username, holder: (if .username then "\(.username) (\(.uid))" else .uid end) }
        id: '"\(.time)-\(.uid)"'
        time: .time * 1000
    refused:
      - topic: '{topic}/send'
        when: >-
          .type == "access" and (.door // .hostname // $device.parameters.door) == $device.parameters.door
          and ((.isKnown // .isknown | tostring) != "true" or (.access | if type == "array" then . else [.] end | any(. == "Always" or . == "Admin") | not))
        data: '{ card: .uid, name: .username }'
        id: '"\(.time)-\(.uid)"'
        time: .time * 1000
  commands:
    open:
      publish: { topic: '{commands}', payload: '{ cmd: "opendoor", doorip: $device.parameters.ip }' }
      bounded_by: { setting: activation time of the relay }
