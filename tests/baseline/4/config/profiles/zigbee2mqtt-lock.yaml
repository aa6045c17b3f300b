# A lock, connected through Zigbee2MQTT. Zigbee2MQTT does not acknowledge `set` messages, so the next reported state confirms a command.
kind: profile
name: zigbee2mqtt-lock
version: 3
title: Zigbee lock
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 7200000 }
      battery: { unit: '%', stale_after_ms: 90000000 }
    events:
      unlocked: { title: 'The lock was opened by key, by hand or by radio' }
    commands:
      # The lock locks itself again after `auto_relock_time`, which is configured on the lock.
      unlock:
        class: opening
        expiry_ms: 3000
        bound: { device: { pulse_ms: 10000 } }
        ack: none
        confirm: { property: lock, becomes: unlocked, within_ms: 10000 }
      lock: { class: securing, expiry_ms: 30000, ack: none, confirm: { property: lock, becomes: locked, within_ms: 15000 } }
  - id: keypad
    type: reader
    events:
      admitted: { title: 'Somebody opened with a code, a card or a finger' }
      refused: { title: A wrong code was entered }
# `auto_relock_time` ends every opening, so the lock cannot stay open. Its own codes and cards still open it in a lockdown.
modes:
  released: { covered_by: none }
  locked_down: { covered_by: none, set_by: lock }
  unlocked: { covered_by: none }
  normal: { covered_by: device }
convention:
  parameters:
    base: { title: base_topic of Zigbee2MQTT, default: zigbee2mqtt }
    friendly_name: { title: friendly_name in Zigbee2MQTT, default: '{name}' }
  availability:
    - { topic: '{base}/bridge/state', online: '(.state? // .) == "online"' }
    - { topic: '{base}/{friendly_name}/availability', online: '(.state? // .) == "online"' }
    # Zigbee2MQTT drops the commands for a name that it does not have.
    - topic: '{base}/bridge/devices'
      online: if type == "array" then any(.friendly_name == $device.parameters.friendly_name) else null end
  state:
    # `lock_state` is the actual state of the bolt; `state` is the last requested one.
    lock:
      - topic: '{base}/{friendly_name}'
        value: >-
          if has("lock_state") then .lock_state | if . == "locked" or . == "unlocked" then . elif . == "not_fully_locked" then "jammed" else "unknown" end
          else null end
    battery:
      - { topic: '{base}/{friendly_name}', value: .battery }
  events:
    # The messages contain neither an id nor a time. Zigbee2MQTT reports each action once.
    admitted:
      - topic: '{base}/{friendly_name}'
        when: .action == "unlock" and .action_user != null and (.action_source_name != "manual" and .action_source_name != "rf")
        data: >-
          { user: .action_user, method: .action_source_name, holder: "\($device.id) user \(.action_user)" }
        id: 'null'
    refused:
      - topic: '{base}/{friendly_name}'
        when: (.action // "") | startswith("unlock_failure")
        data: '{ user: .action_user, method: .action_source_name, reason: (.action | ltrimstr("unlock_failure_")) }'
        id: 'null'
    unlocked:
      - topic: '{base}/{friendly_name}'
        when: >-
          .action == "key_unlock" or .action == "manual_unlock" or .action == "schedule_unlock"
          or .action == "unlock" and (.action_user == null or .action_source_name == "manual" or .action_source_name == "rf")
        data: '{ by: (if .action == "unlock" then .action_source_name else .action | rtrimstr("_unlock") end), user: .action_user }'
  commands:
    unlock:
      publish: { topic: '{base}/{friendly_name}/set', payload: '{ state: "UNLOCK" }' }
      bounded_by: { setting: auto_relock_time }
    lock:
      publish: { topic: '{base}/{friendly_name}/set', payload: '{ state: "LOCK" }' }
