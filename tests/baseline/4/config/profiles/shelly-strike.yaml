# A door strike on a Shelly Gen2+ relay (RPC over MQTT), with a door contact on its input.
# Settings on the device: enable MQTT, "RPC status notifications" and "generic status update"; enter the user name and password from
# `spalla device add`, and the topic prefix from `prefix`. Detach the inputs from the relay, switch "Auto off" and the cloud off, and protect
# the web page with a password. `toggle_after` makes the relay end each opening by itself.
kind: profile
name: shelly-strike
version: 3
title: Door strike on a Shelly Gen2 relay
# Without a time server, `ts` counts the seconds since the relay started.
stores_events: false
capabilities:
  - id: strike
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 900000 }
    events:
      exit-requested: { title: The exit button was pressed }
    commands:
      unlock:
        class: opening
        expiry_ms: 3000
        bound: { device: { pulse_ms: 3000 } }
        ack: accepted
        confirm: { property: open, becomes: true, within_ms: 5000 }
      unlock-long: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 10000 } }, ack: accepted }
      lock: &lock { class: securing, expiry_ms: 10000, ack: done, confirm: { property: lock, becomes: locked, within_ms: 3000 } }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done }
      resume: *lock
  - id: contact
    type: sensor
    state:
      open: { stale_after_ms: 900000 }
# Many strikes are not rated for continuous current and burn out when they are held open: see the data sheet, and otherwise set
# `modes: { released: none, unlocked: none }` at the door.
modes:
  released: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  locked_down: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
  unlocked: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  normal: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
convention:
  parameters:
    prefix: { title: MQTT topic prefix of the device, default: 'shelly-{name}' }
    exit_input: { title: 'Number of the input with the exit button, e.g. 1; its type must be "button"', default: none }
  availability:
    - { topic: '{prefix}/online', online: . }
  state:
    lock:
      - { topic: '{prefix}/status/switch:0', value: '.output | if . == true then "unlocked" elif . == false then "locked" else null end' }
      # The message contains only changed values.
      - topic: '{prefix}/events/rpc'
        when: .method == "NotifyStatus" or .method == "NotifyFullStatus"
        value: '.params["switch:0"].output | if . == true then "unlocked" elif . == false then "locked" else null end'
        time: '.params.ts | if . == null then null else . * 1000 | floor end'
    open:
      # Null: the input is set up as a button.
      - { topic: '{prefix}/status/input:0', value: 'if has("state") then .state | if type == "boolean" then . else "unknown" end else null end' }
      - topic: '{prefix}/events/rpc'
        when: .method == "NotifyStatus" or .method == "NotifyFullStatus"
        value: '.params["input:0"].state'
        time: '.params.ts | if . == null then null else . * 1000 | floor end'
  events:
    exit-requested:
      - topic: '{prefix}/events/rpc'
        each: if .method == "NotifyEvent" then .params.events[] else empty end
        when: .component == "input:" + $device.parameters.exit_input and .event == "btn_down"
        data: '{}'
        id: '"exit-\(.ts)"'
        time: .ts * 1000 | floor
  commands:
    unlock:
      publish:
        topic: '{prefix}/rpc'
        payload: >-
          { id: $command.id, src: ($device.parameters.prefix + "/spalla"), method: "Switch.Set",
            params: { id: 0, on: true, toggle_after: (.seconds // 3 | if . > 10 then 10 else . end) } }
      bounded_by: { payload: toggle_after }
      acks: &accepted
        - topic: '{prefix}/spalla/rpc'
          id: .id
          status: if .error then "failed" else "accepted" end
          detail: .error.message // .result
    unlock-long:
      publish:
        topic: '{prefix}/rpc'
        payload: >-
          { id: $command.id, src: ($device.parameters.prefix + "/spalla"), method: "Switch.Set",
            params: { id: 0, on: true, toggle_after: 10 } }
      bounded_by: { payload: toggle_after }
      acks: *accepted
    lock: &switch_off
      publish:
        topic: '{prefix}/rpc'
        payload: >-
          { id: $command.id, src: ($device.parameters.prefix + "/spalla"), method: "Switch.Set", params: { id: 0, on: false } }
      acks: &done
        - { topic: '{prefix}/spalla/rpc', id: .id, status: if .error then "failed" else "done" end, detail: .error.message // .result }
    release:
      publish:
        topic: '{prefix}/rpc'
        payload: >-
          { id: $command.id, src: ($device.parameters.prefix + "/spalla"), method: "Switch.Set", params: { id: 0, on: true } }
      acks: *done
    resume: *switch_off
  extra_topics:
    publishes: ['{prefix}/status/#', '{prefix}/events/#', '{prefix}/debug/#']
    subscribes: ['{prefix}/command/#']
