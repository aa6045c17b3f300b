# A door contact on a discrete input of any Modbus module. The usual contact conducts while the door is closed, hence `not`: a cut wire then
# reads as an open door.
kind: profile
name: modbus-contact
version: 1
title: Door contact on a Modbus input
capabilities:
  - id: contact
    type: sensor
    state:
      open: { stale_after_ms: 60000 }
driver:
  protocol: modbus
  poll_ms: 200
  parameters:
    contact_input: { title: Input with the door contact, default: not 0 }
  reads:
    open: { table: discrete, register: 0, offset_by: contact_input }
