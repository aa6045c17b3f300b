# A three-phase meter on Modbus. Its manual numbers the input registers from 30001, which is register 0 here.
kind: profile
name: eastron-sdm630
version: 1
title: Eastron SDM630 energy meter
capabilities:
  - id: meter
    type: sensor
    state:
      voltage_l1: { unit: V, stale_after_ms: 60000 }
      voltage_l2: { unit: V, stale_after_ms: 60000 }
      voltage_l3: { unit: V, stale_after_ms: 60000 }
      current_l1: { unit: A, stale_after_ms: 60000 }
      current_l2: { unit: A, stale_after_ms: 60000 }
      current_l3: { unit: A, stale_after_ms: 60000 }
      power: { unit: W, stale_after_ms: 60000 }
      energy_imported: { unit: kWh, stale_after_ms: 60000 }
      energy_exported: { unit: kWh, stale_after_ms: 60000 }
driver:
  protocol: modbus
  poll_ms: 5000
  reads:
    voltage_l1: { table: input, register: 0, data_type: float32, word_order: high-first }
    voltage_l2: { table: input, register: 2, data_type: float32, word_order: high-first }
    voltage_l3: { table: input, register: 4, data_type: float32, word_order: high-first }
    current_l1: { table: input, register: 6, data_type: float32, word_order: high-first }
    current_l2: { table: input, register: 8, data_type: float32, word_order: high-first }
    current_l3: { table: input, register: 10, data_type: float32, word_order: high-first }
    power: { table: input, register: 52, data_type: float32, word_order: high-first }
    energy_imported: { table: input, register: 72, data_type: float32, word_order: high-first }
    energy_exported: { table: input, register: 74, data_type: float32, word_order: high-first }
