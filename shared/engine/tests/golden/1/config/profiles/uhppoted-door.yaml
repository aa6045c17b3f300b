# One door of a Wiegand controller that is connected through uhppoted-mqtt. While it is disconnected, the controller decides by itself.
# `unlock` opens the door once, for the delay that is configured on the controller. Events are delivered at least once and may be old:
# the sequence number of the controller identifies duplicates, and the timestamp identifies historical events. Controllers keep the
# local time of their site; if one does not, set its offset in `utc_offset`.
kind: profile
name: uhppoted-door
version: 1
title: Door of a Wiegand controller
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 5000 } }, ack: done }
  - id: reader
    type: reader
    events:
      admitted: { title: The controller granted access }
      refused: { title: The controller denied access }
  - id: door
    type: sensor
    events:
      opened: { title: The door was opened }
convention:
  parameters:
    root: { title: Topic root of uhppoted-mqtt, default: uhppoted/gateway }
    replies: { title: Topic for replies, default: uhppoted/reply }
    controller: { title: Serial number of the controller }
    door: { title: Number of the door on the controller, default: '1' }
    utc_offset: { title: 'Offset of the controllers'' clock from UTC, e.g. +02:00 or Z, if it is not the local time of the site', default: local }
  events:
    admitted:
      - &swipe
        topic: '{root}/events/#'
        when: &mine >-
          (.message.event // .) | (."device-id" | tostring) == $device.parameters.controller
          and (."door-id" | tostring) == $device.parameters.door and ."event-type" != 2 and ."access-granted"
        data: &swiped '(.message.event // .) | { card: (."card-number" | tostring), direction: ."direction-text", reason: ."event-reason-text" }'
        id: &sequence '(.message.event // .) | "\(."device-id")-\(."event-id")"'
        time: &clock '(.message.event // .) | .timestamp | if . == null then null else .[0:10] + "T" + .[11:19] + ($device.parameters.utc_offset | select(. != "local") // "") end'
    refused:
      - topic: '{root}/events/#'
        when: >-
          (.message.event // .) | (."device-id" | tostring) == $device.parameters.controller
          and (."door-id" | tostring) == $device.parameters.door and ."event-type" != 2 and (."access-granted" | not)
        data: *swiped
        id: *sequence
        time: *clock
    opened:
      - topic: '{root}/events/#'
        when: >-
          (.message.event // .) | (."device-id" | tostring) == $device.parameters.controller
          and (."door-id" | tostring) == $device.parameters.door and ."event-type" == 2
        data: '(.message.event // .) | { reason: ."event-reason-text" }'
        id: *sequence
        time: *clock
  commands:
    unlock:
      publish:
        topic: '{root}/requests/device/door/lock:open'
        payload: >-
          { message: { request: { "client-id": "spalla", "request-id": $command.id,
              "reply-to": ($device.parameters.replies + "/" + $device.id),
              "device-id": ($device.parameters.controller | tonumber), door: ($device.parameters.door | tonumber),
              "card-number": (.card // 0) } } }
      bounded_by: { setting: door delay of the controller }
      acks:
        - topic: '{replies}/{device}'
          when: .message.reply
          id: .message.reply."request-id"
          status: if .message.reply.response.opened then "done" else "failed" end
          detail: .message.reply.response
