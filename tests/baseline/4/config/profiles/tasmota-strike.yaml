# A door strike on a Tasmota relay. Every opening sets PulseTime, so that the relay switches off by itself, regardless of its settings.
# Settings on the device: FullTopic %prefix%/%topic%/, Topic as in `topic`, SetOption0 0 and PowerOnState 0. There must be no retained
# `cmnd` message, because a retained power message takes precedence over PowerOnState. Detach buttons and switches from the
# relay (SetOption73 1, SetOption114 1), and protect the web page with a password.
# In a building whose address moves between gateways, enter MqttKeepAlive 5.
kind: profile
name: tasmota-strike
version: 3
title: Door strike on a Tasmota relay
capabilities:
  - id: strike
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 900000 }
    events:
      exit-requested: { title: The exit button was pressed }
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 3000 } }, ack: done }
      unlock-long: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 10000 } }, ack: done }
      lock: { class: securing, expiry_ms: 10000, ack: done }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done }
      resume: { class: securing, expiry_ms: 10000, ack: done }
# Many strikes are not rated for continuous current and burn out when they are held open: see the data sheet, and otherwise set
# `modes: { released: none, unlocked: none }` at the door.
modes:
  released: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  locked_down: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
  unlocked: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  normal: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
convention:
  parameters:
    topic: { title: Topic of the device, default: '{name}' }
    exit_switch: { title: 'Switch with the exit button, e.g. Switch1; choose the SwitchMode in which pressing it reports ON', default: none }
  availability:
    - { topic: 'tele/{topic}/LWT', online: . == "Online" }
  state:
    lock:
      - { topic: 'stat/{topic}/POWER', value: 'if . == "ON" then "unlocked" elif . == "OFF" then "locked" else null end' }
      - { topic: 'stat/{topic}/POWER1', value: 'if . == "ON" then "unlocked" elif . == "OFF" then "locked" else null end' }
      - { topic: 'tele/{topic}/STATE', value: '.POWER // .POWER1 | if . == "ON" then "unlocked" elif . == "OFF" then "locked" else null end' }
  events:
    exit-requested:
      - topic: 'stat/{topic}/RESULT'
        when: type == "object" and .[$device.parameters.exit_switch].Action == "ON"
        data: '{}'
  commands:
    unlock:
      publish:
        topic: 'cmnd/{topic}/Backlog'
        # Up to 11.1 s in steps of 0.1 s.
        payload: '"PulseTime1 \((.seconds // 3) * 10 | floor | if . < 1 then 1 elif . > 100 then 100 else . end); Power1 ON"'
      bounded_by: { payload: PulseTime1 }
      # Tasmota does not return the id of the command.
      acks: &is_on
        - { topic: 'stat/{topic}/RESULT', status: '(.POWER // .POWER1) | if . == "ON" then "done" else null end' }
    unlock-long:
      publish: { topic: 'cmnd/{topic}/Backlog', payload: '"PulseTime1 100; Power1 ON"' }
      bounded_by: { payload: PulseTime1 }
      acks: *is_on
    lock:
      publish: { topic: 'cmnd/{topic}/Power1', payload: '"OFF"' }
      acks: &is_off
        - { topic: 'stat/{topic}/RESULT', status: '(.POWER // .POWER1) | if . == "OFF" then "done" else null end' }
    release:
      publish: { topic: 'cmnd/{topic}/Backlog', payload: '"PulseTime1 0; Power1 ON"' }
      acks: *is_on
    resume:
      # Sets PulseTime again, so that nothing else can leave the relay on.
      publish: { topic: 'cmnd/{topic}/Backlog', payload: '"Power1 OFF; PulseTime1 30"' }
      acks: *is_off
  extra_topics:
    publishes: ['tele/{topic}/#', 'stat/{topic}/#', 'tasmota/discovery/#']
    subscribes: ['cmnd/{topic}/#']
