# A door strike on a Tasmota relay. Every opening sets PulseTime, so that the relay switches off by itself, regardless of its settings.
# Settings on the device: FullTopic %prefix%/%topic%/, Topic as in `topic`, SetOption0 0 and PowerOnState 0. There must be no retained
# `cmnd` message, because a retained power message takes precedence over PowerOnState.
kind: profile
name: tasmota-strike
version: 1
title: Door strike on a Tasmota relay
capabilities:
  - id: strike
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 900000 }
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 3000 } }, ack: done }
      lock: { class: securing, expiry_ms: 10000, ack: done }
convention:
  parameters:
    topic: { title: Topic of the device, default: '{name}' }
  availability:
    - { topic: 'tele/{topic}/LWT', online: . == "Online" }
  state:
    lock:
      - { topic: 'stat/{topic}/POWER', value: 'if . == "ON" then "unlocked" elif . == "OFF" then "locked" else null end' }
      - { topic: 'stat/{topic}/POWER1', value: 'if . == "ON" then "unlocked" elif . == "OFF" then "locked" else null end' }
      - { topic: 'tele/{topic}/STATE', value: '.POWER // .POWER1 | if . == "ON" then "unlocked" elif . == "OFF" then "locked" else null end' }
  commands:
    unlock:
      publish:
        topic: 'cmnd/{topic}/Backlog'
        # Up to 11.1 s in steps of 0.1 s.
        payload: '"PulseTime1 \((.seconds // 3) * 10 | floor | if . < 1 then 1 elif . > 100 then 100 else . end); Power1 ON"'
      bounded_by: { payload: PulseTime1 }
      # Tasmota does not return the id of the command.
      acks:
        - { topic: 'stat/{topic}/RESULT', status: '(.POWER // .POWER1) | if . == "ON" then "done" else null end' }
    lock:
      publish: { topic: 'cmnd/{topic}/Power1', payload: '"OFF"' }
      acks:
        - { topic: 'stat/{topic}/RESULT', status: '(.POWER // .POWER1) | if . == "OFF" then "done" else null end' }
  extra_topics:
    publishes: ['tele/{topic}/#', 'stat/{topic}/#', 'tasmota/discovery/#']
    subscribes: ['cmnd/{topic}/#']
