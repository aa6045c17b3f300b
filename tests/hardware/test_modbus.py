"""Modbus TCP and RTU, against pymodbus."""

import json

from harness import Case, Gateway, device, free_port, until

METER = """
kind: profile
name: meter
version: 1
capabilities: [ { id: meter, type: sensor, state: { high: {}, low: {}, signed: {}, total: {}, fault: {}, missing: {} } } ]
driver:
  protocol: modbus
  reads:
    high: { table: input, register: 0, data_type: float32, word_order: high-first }
    low: { table: holding, register: 2, data_type: float32, word_order: low-first }
    signed: { table: holding, register: 4, data_type: int16, scale: 0.1 }
    total: { table: holding, register: 5, data_type: uint32, word_order: high-first }
    fault: { table: holding, register: 6, bit_mask: 2 }
    missing: { table: input, register: 7, data_type: float32, word_order: high-first }
"""
REGISTERS = "41ac 0 199a 4366 fffd 1 2 7fc0 0".split()
# The exit button is a coil, so that the test can press it.
STRIKE = """
kind: profile
name: strike
version: 1
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state: { timer: {}, button: {} }
    events: { exit-requested: {} }
    commands:
      unlock: { class: opening, bound: { device: { pulse_ms: 3000 } }, ack: done }
      lock: { class: securing, ack: done }
driver:
  protocol: modbus
  poll_ms: 100
  reads: { timer: { table: holding, register: 9 }, button: { table: coil, register: 9 }, exit-requested: { table: coil, register: 9 } }
  writes:
    unlock: { table: holding, register: 9, timer_unit_ms: 100, write_multiple: true }
    lock: { table: holding, register: 9, value: 0 }
"""


class Modbus(Case):
    def module(self, kind):
        return self.counterpart("modbus_module.py", kind, free_port(2), *REGISTERS)

    def door(self, name, module):
        self.gateway.apply(STRIKE, device(name, "strike", {"port": module.port}, egress="mechanical"))
        self.gateway.await_status("online", name)
        self.gateway.await_reading(name, "button", False)

    def test_registers_are_read_and_relays_switched_next_to_devices_that_fail(self):
        for kind in ["tcp", "rtu", "serial"]:
            module, gateway = self.module(kind), self.gateway
            line = {"port": module.port, "framing": "rtu" if kind == "rtu" else "auto"}
            good = [device(f"{kind}-meter", "meter", line), device(f"{kind}-relay", "modbus-relay", line | {"relay": 3})]
            bad = [device(f"{kind}-wrong", "eastron-sdm630", line), device(f"{kind}-dead", "modbus-contact", line | {"address": 2})]
            gateway.apply(METER, device(f"{kind}-contact", "modbus-contact", line), *good, *bad)
            gateway.await_status("wiring", f"{kind}-wrong")
            gateway.await_status("no-answer", f"{kind}-dead")
            gateway.await_status("online", f"{kind}-relay")
            gateway.api("POST", f"/devices/hq/{kind}-relay/commands", {"command": "on"})
            gateway.await_reading(f"{kind}-relay", "on", True)
            gateway.await_reading(f"{kind}-contact", "open", True)
            self.assertEqual(gateway.readings(f"{kind}-meter"), {"high": 21.5, "low": 230.1, "signed": -0.3, "total": 65538, "fault": True})
            self.assertEqual({(write["register"], write["value"]) for write in module.having(write=True)}, {(3, 0xFF00)})

    def test_an_opening_that_the_device_does_not_end_is_rejected(self):
        port, plain = self.module("tcp").port, STRIKE.replace("timer_unit_ms: 100", "value: 1")
        for profile, error in [
            (plain, "nothing in the device ends this opening"),
            (plain.replace("device: { pulse_ms: 3000 }", "mode: { ended_by: lock }"), "nothing in the device ends this opening"),
            (STRIKE.replace("timer_unit_ms: 100", "timer_unit_ms: 60000"), "the timer cannot hold the pulse"),
            (STRIKE.replace("value: 0", "value: 30"), "`lock` writes the same as `unlock`"),
            (METER.replace(", word_order: low-first", ""), "order of the registers"),
        ]:
            with self.subTest(error), self.assertRaisesRegex(AssertionError, error):
                self.gateway.apply(profile, device("unsafe", "strike", {"port": port}))
        with self.assertRaisesRegex(AssertionError, "writes to the same register"):
            self.gateway.apply(device("gate", "waveshare-strike", {"port": port}), device("lamp", "modbus-relay", {"port": port}))

    def test_an_unconfirmed_opening_is_not_written_again(self):
        module = self.module("tcp")
        self.door("once", module)
        module.do("cable loses-confirmations")
        module.do("coil 9 1")
        self.gateway.await_result("once", "unknown")
        self.gateway.await_reading("once", "timer", 30)
        self.assertEqual(len(module.having(function=16)), 1)

    def test_no_opening_is_written_after_its_deadline(self):
        module = self.module("serial")
        self.door("late", module)
        module.do("cable cut")
        until(lambda: module.having(lost=True), "a poll is lost")
        request = {"flow": "spalla/open-door", "input": {"door": "hq/late", "command": "unlock", "reason": "test"}}
        # The first races with the loss of the device. One that comes after it fails without a command, so only its flow has a result.
        for _ in range(2):
            path = f"/instances/{self.gateway.api('POST', '/instances', request)['instance']}"
            until(lambda path=path: self.gateway.api("GET", path)["status"] == "faulted", "the opening fails")
            self.gateway.await_status("no-answer", "late")
        module.do("coil 9 1")
        module.do("cable good")
        self.gateway.await_status("online", "late")
        self.gateway.await_reading("late", "button", True)
        module.do("coil 9 0")
        self.gateway.await_reading("late", "button", False)
        self.assertEqual(module.having(function=16), [])
        module.do("coil 9 1")
        self.gateway.await_reading("late", "timer", 30)


class TwoGateways(Case):
    sites = ["hq", "lab", "plant"]

    def has_three_voters(self):
        groups = self.gateway.api("GET", "/mesh/status")["groups"]
        return [len(group["voters"]) for group in groups if group["group"] == "site:hq" and not group["changing"]] == [3]

    def test_the_other_gateway_takes_over_a_line_in_the_network_and_never_a_serial_port(self):
        token, port = json.loads(self.gateway.cli("mesh", "invite", "--site=hq", "--json"))["token"], free_port(3)
        options = [f"--token={token}", "--site=hq", f"--ca={self.folder}/mesh/mesh-ca", f"--ports={port},{port + 1},{port + 2}"]
        self.gateway.cli("mesh", "join", self.folder / "second", *options)
        second = Gateway(self.folder / "second")
        self.addCleanup(second.stop)
        until(lambda: second.is_ready() and self.has_three_voters(), "the building can lose a gateway")
        modules = {kind: self.counterpart("modbus_module.py", kind, free_port(2)) for kind in ["tcp", "serial"]}
        self.gateway.apply(device("tcp", "modbus-contact", {"port": modules["tcp"].port}))
        self.gateway.await_status("online", "tcp")
        node = self.gateway.device("tcp")["attached"]["node"]
        other, owner = sorted([self.gateway, second], key=lambda gateway: gateway.node == node)
        other.apply(device("serial", "modbus-contact", {"port": modules["serial"].port, "gateway": node}))
        other.await_status("online", "serial")
        owner.stop()
        until(lambda: (other.device("tcp")["attached"] or {}).get("node") == other.node, "the other gateway has the line")
        other.await_reading("tcp", "open", True)
        self.assertEqual(other.readings("serial"), {})
