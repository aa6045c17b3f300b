# A Z-Wave lock, connected through Z-Wave JS UI with the settings "ValueId topics" and "JSON Time-Value". 98 is the command class Door Lock,
# 113 is Notification.
kind: profile
name: zwave-js-lock
version: 3
title: Z-Wave lock
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 86400000 }
      open: { stale_after_ms: 86400000 }
    events:
      unlocked: { title: 'The lock was opened by hand, by a code or by radio' }
      jammed: { title: The bolt is blocked, alarm: true }
    commands:
      unlock:
        class: opening
        expiry_ms: 3000
        bound: { mode: { ended_by: lock } }
        ack: none
        confirm: { property: lock, becomes: unlocked, within_ms: 15000 }
      lock: { class: securing, expiry_ms: 30000, ack: none, confirm: { property: lock, becomes: locked, within_ms: 15000 } }
# Switch the automatic relocking of the lock off. Its own codes still open it in a lockdown.
modes:
  released: { covered_by: device, set_by: unlock, shown_by: { property: lock, is: unlocked } }
  locked_down: { covered_by: none, set_by: lock }
  unlocked: { covered_by: device, set_by: unlock, shown_by: { property: lock, is: unlocked } }
  normal: { covered_by: device, set_by: lock, shown_by: { property: lock, is: locked } }
convention:
  parameters:
    prefix: { title: MQTT prefix of Z-Wave JS UI, default: zwave }
    node: { title: 'The node as in its topics, with its location if it has one: 5, nodeID_5 or Hall/Front_door' }
  availability:
    - { topic: '{prefix}/{node}/status', online: 'if type == "object" then .value else . end | if type == "boolean" then . else null end' }
  state:
    lock:
      - topic: '{prefix}/{node}/98/0/currentMode'
        value: '.value | if . == 255 then "locked" elif . == null or . == 254 then "unknown" else "unlocked" end'
        time: .time
      - topic: '{prefix}/{node}/113/0/Access_Control/Lock_state'
        value: if .value == 11 then "jammed" else null end
        time: .time
    open:
      - topic: '{prefix}/{node}/98/0/doorStatus'
        value: '.value | if . == "open" then true elif . == "closed" then false else "unknown" end'
        time: .time
  events:
    # Each kind of operation has a topic of its own.
    unlocked:
      - topic: '{prefix}/{node}/113/0/Access_Control/+'
        when: $levels[-1] | . == "Manual_unlock_operation" or . == "RF_unlock_operation" or . == "Keypad_unlock_operation"
        data: >-
          { by: ({ Manual_unlock_operation: "hand", RF_unlock_operation: "radio", Keypad_unlock_operation: "code" }[$levels[-1]]),
            user: (.value | if type == "object" then .userId else null end) }
        id: '"\(.time)-\($levels[-1])"'
        time: .time
    jammed:
      - { topic: '{prefix}/{node}/113/0/Access_Control/Lock_state', when: .value == 11, data: '{}', id: '"\(.time)-jammed"', time: .time }
  commands:
    unlock:
      publish: { topic: '{prefix}/{node}/98/0/targetMode/set', payload: '{ value: 0 }' }
    lock:
      publish: { topic: '{prefix}/{node}/98/0/targetMode/set', payload: '{ value: 255 }' }
