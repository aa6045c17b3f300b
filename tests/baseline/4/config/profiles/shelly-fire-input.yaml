# The alarm relay of a fire panel on an input of a Shelly Gen2+ device (RPC over MQTT). The input is not supervised: a cut wire reads as a
# fire with a normally closed contact, and goes unnoticed with a normally open one.
# Settings on the device: enable MQTT with RPC and "RPC status notifications"; enter the user name and password from `spalla device add`,
# and the topic prefix from `prefix`. Give the input the type "switch" without inversion, detach it from the relay, switch its factory reset
# and the cloud off, and protect the web page with a password.
kind: profile
name: shelly-fire-input
version: 1
title: Fire panel contact on a Shelly input
# Without its input, a building learns of no fire: report the loss early.
lost_after_ms: 10000
stores_events: false
capabilities:
  - id: panel
    type: alarm
    state:
      input: { stale_after_ms: 30000, read_by: read }
    events:
      fire-confirmed:
        title: The fire alarm panel reports a fire
        alarm: true
        holds_while:
          - { property: input, is: active, for_parameters: { contact: normally-open } }
          - { property: input, is: inactive, for_parameters: { contact: normally-closed } }
      input-fault:
        title: The input cannot be read
        alarm: true
        holds_while: [ { property: input, is: unknown } ]
    commands:
      read: { class: neutral, expiry_ms: 5000, ack: none }
convention:
  parameters:
    contact: { title: Contact of the panel, choices: [normally-open, normally-closed] }
    input: { title: Number of the input, choices: ['0', '1', '2', '3'], default: '0' }
    prefix: { title: MQTT topic prefix of the device, default: 'shelly-{name}' }
  availability:
    - { topic: '{prefix}/online', online: . }
  state:
    input:
      # The answer to `read`. An error, or the null of an input that is a button or disabled, is a fault.
      - topic: '{prefix}/spalla/rpc'
        value: '.result.state | if . == true then "active" elif . == false then "inactive" else "unknown" end'
      # The message contains only changed values.
      - topic: '{prefix}/events/rpc'
        when: .method == "NotifyStatus" or .method == "NotifyFullStatus"
        value: >-
          .params["input:" + $device.parameters.input] // {}
          | if has("state") | not then null elif .state == true then "active" elif .state == false then "inactive" else "unknown" end
  commands:
    read:
      publish:
        topic: '{prefix}/rpc'
        payload: >-
          { id: $command.id, src: ($device.parameters.prefix + "/spalla"), method: "Input.GetStatus",
            params: { id: ($device.parameters.input | tonumber) } }
  extra_topics:
    publishes: ['{prefix}/status/#', '{prefix}/events/#', '{prefix}/debug/#']
    subscribes: ['{prefix}/command/#']
