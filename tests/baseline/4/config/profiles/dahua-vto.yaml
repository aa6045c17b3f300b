# A Dahua door station (VTO), connected through dahuavto2mqtt. The bridge ignores a second opening within the unlock time of the station.
kind: profile
name: dahua-vto
version: 3
title: Dahua door station
# The bridge passes each event on at once, and many stations have no time server.
stores_events: false
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 86400000 }
    events:
      unlocked: { title: 'The door was opened from a monitor, the app or the gateway' }
    commands:
      open:
        class: opening
        expiry_ms: 3000
        bound: { device: { pulse_ms: 5000 } }
        ack: none
        confirm: { property: lock, becomes: unlocked, within_ms: 5000 }
  - id: station
    type: reader
    events:
      called: { title: Somebody rang at the door }
      admitted: { title: The station granted access }
      refused: { title: The station denied access }
# The bridge can only open for a moment. Cards, codes and indoor monitors of the station still open the door in a lockdown.
modes:
  released: { covered_by: none }
  locked_down: { covered_by: none }
  unlocked: { covered_by: none }
  normal: { covered_by: device }
convention:
  parameters:
    prefix: { title: MQTT_BROKER_TOPIC_PREFIX, default: DahuaVTO }
  state:
    lock:
      - topic: '{prefix}/MagneticLock/Status'
        value: '.isLocked | tostring | if . == "true" then "locked" elif . == "false" then "unlocked" else "unknown" end'
  events:
    called:
      - topic: '{prefix}/Invite/Event'
        when: .Action == "Start" or .Action == "Pulse"
        data: '{ station: .deviceType }'
        id: '"\(.Data.UTC)-\(.Data.CallID)"'
        time: .Data.UTC * 1000
    admitted:
      - topic: '{prefix}/AccessControl/Event'
        when: .Data | .Status == 1 and .Method != 4
        data: &who '.Data | { card: .CardNo, user: .UserID, holder: (if (.UserID // "") != "" then .UserID else .CardNo end) }'
        id: &id '"\(.Data.UTC)-\(.Data.CardNo)-\(.Data.UserID)"'
        time: .Data.UTC * 1000
    # Method 4 is a remote opening. Its `UserID` is the room that has opened, not the person who enters.
    unlocked:
      - topic: '{prefix}/AccessControl/Event'
        when: .Data | .Status == 1 and .Method == 4
        data: '{ by: "remote", user: .Data.UserID }'
        id: *id
        time: .Data.UTC * 1000
    refused:
      - { topic: '{prefix}/AccessControl/Event', when: .Data.Status != 1, data: *who, id: *id, time: .Data.UTC * 1000 }
  commands:
    open:
      publish: { topic: '{prefix}/Command/Open' }
      bounded_by: { setting: unlock time of the station }
  extra_topics:
    publishes: ['{prefix}/#']
    subscribes: ['{prefix}/Command/#']
