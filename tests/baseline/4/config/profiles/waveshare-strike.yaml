# A door strike on a Waveshare Modbus relay module. "Flash on", coil 512 plus the number of the relay, makes the module end each opening by
# itself. Settings on the module: control mode "normal", so that no input switches the relay.
kind: profile
name: waveshare-strike
version: 2
title: Door strike on a Waveshare Modbus relay
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state:
      lock: { stale_after_ms: 60000 }
    events:
      exit-requested: { title: The exit button was pressed }
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 3000 } }, ack: done }
      unlock-long: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 10000 } }, ack: done }
      lock: &lock { class: securing, expiry_ms: 10000, ack: done, confirm: { property: lock, becomes: locked, within_ms: 4000 } }
      release: { class: opening, expiry_ms: 5000, bound: { mode: { ended_by: resume } }, ack: done }
      resume: *lock
modes:
  released: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  locked_down: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
  unlocked: { covered_by: device, set_by: release, shown_by: { property: lock, is: unlocked }, continuous_current: true }
  normal: { covered_by: gateway, set_by: resume, shown_by: { property: lock, is: locked } }
driver:
  protocol: modbus
  poll_ms: 200
  parameters:
    relay: { title: Number of the relay, default: '0' }
    exit_input: { title: Input with the exit button, default: none }
  reads:
    lock: { table: coil, register: 0, offset_by: relay, when_on: unlocked, when_off: locked }
    exit-requested: { table: discrete, register: 0, offset_by: exit_input }
  writes:
    unlock: { table: coil, register: 512, offset_by: relay, timer_unit_ms: 100 }
    unlock-long: { table: coil, register: 512, offset_by: relay, timer_unit_ms: 100 }
    lock: { table: coil, register: 0, offset_by: relay, value: 0 }
    release: { table: coil, register: 0, offset_by: relay, value: 1 }
    resume: { table: coil, register: 0, offset_by: relay, value: 0 }
