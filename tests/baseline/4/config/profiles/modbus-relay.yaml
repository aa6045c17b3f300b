# A coil of any Modbus module, for a light, a siren or a fan. Not for doors: it stays on if the gateway fails.
kind: profile
name: modbus-relay
version: 1
title: Modbus relay, not for doors
capabilities:
  - id: relay
    type: switch
    state:
      'on': { stale_after_ms: 60000 }
    commands:
      'on': { class: neutral, ack: done }
      'off': { class: neutral, ack: done }
driver:
  protocol: modbus
  parameters:
    relay: { title: Number of the relay, default: '0' }
  reads:
    'on': { table: coil, register: 0, offset_by: relay }
  writes:
    'on': { table: coil, register: 0, offset_by: relay, value: 1 }
    'off': { table: coil, register: 0, offset_by: relay, value: 0 }
