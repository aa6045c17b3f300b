# A Nuki lock, connected through Nuki Hub. `open` pulls the latch, and the lock locks itself again (lock'n'go). Nuki Hub reports acceptance,
# delivery and completion on three topics. A command is done when the lock reports that its motor has finished.
kind: profile
name: nuki-hub
version: 3
title: Nuki lock
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 3600000 }
      open: { stale_after_ms: 3600000 }
    events:
      unlocked: { title: 'The lock was opened by hand, with a button or with the app' }
    commands:
      open: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 10000 } }, ack: done }
      lock: &lock { class: securing, expiry_ms: 30000, ack: done, confirm: { property: lock, becomes: locked, within_ms: 10000 } }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done, confirm: { property: lock, becomes: unlocked, within_ms: 10000 } }
      resume: *lock
  - id: keypad
    type: reader
    events:
      admitted: { title: Somebody opened with a code or a finger }
      refused: { title: A wrong code was entered }
# `release` draws back the bolt, not the latch: a door with a knob outside still cannot be opened from there. Switch "Auto Lock" off.
# The app, fobs and the keypad still open the lock in a lockdown.
modes:
  released: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked } }
  locked_down: { covered_by: none, set_by: resume }
  unlocked: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked } }
  normal: { covered_by: device, set_by: resume, shown_by: { property: lock, is: locked } }
convention:
  parameters:
    root: { title: MQTT path of Nuki Hub, default: nukihub }
  availability:
    - { topic: '{root}/maintenance/mqttConnectionState', online: . == "online" }
  state:
    # Also unlatched, unlatching, locking, unlocking and unlockedLnga (it locks itself again).
    lock:
      - topic: '{root}/lock/state'
        value: >-
          if . == "motorBlocked" then "jammed" elif . == null or . == "uncalibrated" or . == "bootRun" or . == "undefined" then "unknown" else . end
    open:
      - topic: '{root}/lock/doorSensorState'
        value: 'if . == "doorOpened" then true elif . == "doorClosed" then false else "unknown" end'
  events:
    # The log contains the latest entries and is retained. The index of an entry and its time (UTC) tell which are new.
    # The arrow key of the keypad locks the door, also with the action lock'n'go.
    admitted:
      - topic: '{root}/lock/log'
        each: &entries if type == "array" then .[] else empty end
        when: .type == "KeypadAction" and .completionStatus == "success" and .trigger != "arrowkey" and .action != "Lock" and .action != "FullLock"
        data: >-
          { name: .authorizationName, method: .trigger,
            holder: (if (.authorizationName // "") != "" then .authorizationName else "\($device.id) code \(.authorizationId)" end) }
        id: &index .index
        time: &clock >-
          def two: tostring | if length < 2 then "0" + . else . end;
          "\(.timeYear)-\(.timeMonth | two)-\(.timeDay | two)T\(.timeHour | two):\(.timeMinute | two):\(.timeSecond | two)Z"
        retained: true
    refused:
      - topic: '{root}/lock/log'
        each: *entries
        when: .type == "KeypadAction" and .completionStatus != "success"
        data: '{ name: .authorizationName, reason: .completionStatus }'
        id: *index
        time: *clock
        retained: true
    unlocked:
      - topic: '{root}/lock/log'
        each: *entries
        when: .type == "LockAction" and (.action == "Unlock" or .action == "Unlatch") and .completionStatus == "success"
        data: '{ name: .authorizationName, by: .trigger }'
        id: *index
        time: *clock
        retained: true
  commands:
    open:
      publish: { topic: '{root}/lock/action', payload: '"lockNgoUnlatch"' }
      bounded_by: { payload: lockNgoUnlatch }
      # Nuki Hub does not return the id of the command, and retains these messages.
      acks: &acks
        - topic: '{root}/lock/commandResult'
          status: 'if . == "success" then "accepted" elif . == "working" or . == "undefined" then null else "failed" end'
          detail: .
          retained: true
        - topic: '{root}/lock/completionStatus'
          status: 'if . == "success" then "done" elif . == "unknown" then null else "failed" end'
          detail: .
          retained: true
    lock:
      publish: { topic: '{root}/lock/action', payload: '"lock"' }
      acks: *acks
    release:
      publish: { topic: '{root}/lock/action', payload: '"unlock"' }
      acks: *acks
    resume:
      publish: { topic: '{root}/lock/action', payload: '"lock"' }
      acks: *acks
  extra_topics:
    # The hub overwrites the command topic with `ack`.
    publishes: ['{root}/#']
    subscribes: ['{root}/#']
