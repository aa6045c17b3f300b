# One door of a Wiegand controller that is connected through uhppoted-mqtt. While it is disconnected, the controller decides by itself.
# `unlock` opens the door once, for the delay that is configured on the controller. Events are delivered at least once and may be old:
# the sequence number of the controller identifies duplicates, and the timestamp identifies historical events. Controllers keep the
# local time of their site; if one does not, set its offset in `utc_offset`.
# uhppoted-mqtt opens a door only in the name of a card. Set `card` to one that is valid at this door on the controller, and add it to the
# file that `mqtt.cards` names. The controller reports its exit button only after `record-special-events`.
kind: profile
name: uhppoted-door
version: 3
title: Door of a Wiegand controller
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 5000 } }, ack: done }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done }
      resume: { class: securing, ack: done }
      keep-closed: { class: securing, ack: done }
  - id: reader
    type: reader
    events:
      admitted: { title: The controller granted access }
      refused: { title: The controller denied access }
  - id: door
    type: sensor
    events:
      opened: { title: The door was opened }
      exit-requested: { title: The exit button was pressed }
      forced: { title: The door was forced open, alarm: true }
      held: { title: The door is open for too long, alarm: true }
# "Normally closed" refuses all cards, but also the exit button and `unlock`. A door gets it only once its `egress` is declared.
# Many strikes are not rated for continuous current and burn out when they are held open: see the data sheet, and otherwise set
# `modes: { released: none, unlocked: none }` at the door.
modes:
  released: { covered_by: device, set_by: release, continuous_current: true }
  locked_down: { covered_by: device, set_by: keep-closed, stops_exit_button: true }
  unlocked: { covered_by: device, set_by: release, continuous_current: true }
  normal: { covered_by: device, set_by: resume }
convention:
  parameters:
    root: { title: Topic root of uhppoted-mqtt, default: uhppoted/gateway }
    replies: { title: Topic for replies, default: uhppoted/reply }
    controller: { title: Serial number of the controller }
    door: { title: Number of the door on the controller, default: '1' }
    card: { title: Number of the card in whose name the gateway opens the door, default: none }
    utc_offset: { title: 'Offset of the controllers'' clock from UTC, e.g. +02:00 or Z, if it is not the local time of the site', default: local }
  # Events have the types 1 (card), 2 (door) and 3 (alarm).
  events:
    admitted:
      - topic: '{root}/events/#'
        when: >-
          (.message.event // .) | (."device-id" | tostring) == $device.parameters.controller
          and (."door-id" | tostring) == $device.parameters.door and ."event-type" == 1 and ."access-granted"
        data: &swiped '(.message.event // .) | { card: (."card-number" | tostring), direction: ."direction-text", reason: ."event-reason-text" }'
        id: &sequence '(.message.event // .) | "\(."device-id")-\(."event-id")"'
        time: &clock '(.message.event // .) | .timestamp | if . == null then null else .[0:10] + "T" + .[11:19] + ($device.parameters.utc_offset | select(. != "local") // "") end'
    refused:
      - topic: '{root}/events/#'
        when: >-
          (.message.event // .) | (."device-id" | tostring) == $device.parameters.controller
          and (."door-id" | tostring) == $device.parameters.door and ."event-type" == 1 and (."access-granted" | not)
        data: *swiped
        id: *sequence
        time: *clock
    opened:
      - topic: '{root}/events/#'
        # Reason 24: the door has closed. 31 to 34: the exit button was refused.
        when: >-
          (.message.event // .) | (."device-id" | tostring) == $device.parameters.controller
          and (."door-id" | tostring) == $device.parameters.door and ."event-type" == 2
          and (."event-reason" as $reason | [24, 31, 32, 33, 34] | all(. != $reason))
        data: '(.message.event // .) | { reason: ."event-reason-text" }'
        id: *sequence
        time: *clock
    held:
      - topic: '{root}/events/#'
        when: >-
          (.message.event // .) | (."device-id" | tostring) == $device.parameters.controller
          and (."door-id" | tostring) == $device.parameters.door and ."event-type" == 3 and ."event-reason" == 37
        data: '{}'
        id: *sequence
        time: *clock
    forced:
      - topic: '{root}/events/#'
        when: >-
          (.message.event // .) | (."device-id" | tostring) == $device.parameters.controller
          and (."door-id" | tostring) == $device.parameters.door and ."event-type" == 3 and ."event-reason" == 38
        data: '{}'
        id: *sequence
        time: *clock
    exit-requested:
      - topic: '{root}/events/#'
        # Reason 20: the push button.
        when: >-
          (.message.event // .) | (."device-id" | tostring) == $device.parameters.controller
          and (."door-id" | tostring) == $device.parameters.door and ."event-type" == 2 and ."event-reason" == 20
        data: '{ opened: true }'
        id: '(.message.event // .) | "\(."device-id")-\(."event-id")-exit"'
        time: *clock
  commands:
    unlock:
      publish:
        topic: '{root}/requests/device/door/lock:open'
        payload: >-
          { message: { request: { "client-id": "spalla", "request-id": $command.id,
              "reply-to": ($device.parameters.replies + "/" + $device.id),
              "device-id": ($device.parameters.controller | tonumber), door: ($device.parameters.door | tonumber),
              "card-number": (.card // $device.parameters.card | tostring
                | if test("^[0-9]{1,10}$") then tonumber
                  else error("set the parameter `card` of the door to the number of a card that may open it") end) } } }
      bounded_by: { setting: door delay of the controller }
      acks:
        - topic: '{replies}/{device}'
          when: .message.reply
          id: .message.reply."request-id"
          status: if .message.reply.response.opened then "done" else "failed" end
          detail: .message.reply.response
        - &refusal
          topic: '{replies}/{device}'
          when: .message.error
          id: .message.error."request-id"
          status: '"failed"'
          detail: .message.error.error
    release:
      publish:
        topic: '{root}/requests/device/door/control:set'
        payload: >-
          { message: { request: { "client-id": "spalla", "request-id": $command.id,
              "reply-to": ($device.parameters.replies + "/" + $device.id),
              "device-id": ($device.parameters.controller | tonumber), door: ($device.parameters.door | tonumber),
              control: "normally open" } } }
      acks:
        - topic: '{replies}/{device}'
          when: .message.reply.response.control == "normally open"
          id: .message.reply."request-id"
          status: '"done"'
        - *refusal
    resume:
      publish:
        topic: '{root}/requests/device/door/control:set'
        payload: >-
          { message: { request: { "client-id": "spalla", "request-id": $command.id,
              "reply-to": ($device.parameters.replies + "/" + $device.id),
              "device-id": ($device.parameters.controller | tonumber), door: ($device.parameters.door | tonumber),
              control: "controlled" } } }
      acks:
        - topic: '{replies}/{device}'
          when: .message.reply.response.control == "controlled"
          id: .message.reply."request-id"
          status: '"done"'
        - *refusal
    keep-closed:
      publish:
        topic: '{root}/requests/device/door/control:set'
        payload: >-
          { message: { request: { "client-id": "spalla", "request-id": $command.id,
              "reply-to": ($device.parameters.replies + "/" + $device.id),
              "device-id": ($device.parameters.controller | tonumber), door: ($device.parameters.door | tonumber),
              control: "normally closed" } } }
      acks:
        - topic: '{replies}/{device}'
          when: .message.reply.response.control == "normally closed"
          id: .message.reply."request-id"
          status: '"done"'
        - *refusal
