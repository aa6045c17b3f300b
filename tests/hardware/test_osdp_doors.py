"""Cards, PINs, inputs and modes at doors with OSDP readers, against libosdp."""

from doors import CARD, KEY, DoorCase, wiegand
from harness import device, free_port, until


def corporate_1000():
    bits = [0, 0, *map(int, format(123 << 20 | 2, "032b")), 0]
    bits[1] = sum(bits[at] for at in range(2, 34) if at % 3 != 1) % 2
    bits[34] = 1 - sum(bits[at] for at in range(1, 33) if at % 3 != 0) % 2
    bits[0] = 1 - sum(bits) % 2
    return "".join(map(str, bits))


class Doors(DoorCase):
    def test_every_format_opens_and_a_flipped_bit_does_not(self):
        bus = self.counterpart("osdp_bus.py", "serial", KEY)
        self.connect("cards", bus)
        self.gateway.apply({"kind": "person", "id": "ben", "name": "Ben", "cards": ["77705923", "20000000001"]})
        formats = [
            ({"encoding": "wiegand-26"}, "10111101100010001110101110"),
            ({"encoding": "wiegand-34"}, wiegand(16, 16, number=1)),
            ({"encoding": "wiegand-35"}, corporate_1000()),
            ({"encoding": "wiegand-37"}, wiegand(16, 19, number=3)),
            ({"encoding": "wiegand-37-no-facility"}, wiegand(0, 35, 0, 20000000001)),
            ({"encoding": "serial", "listed": "decimal", "reversed_bytes": 4}, format(0xC3B2A104, "032b")),
        ]
        for count, (card_format, bits) in enumerate(formats, 1):
            self.declare("cards", bus, card_format=card_format)
            self.gateway.await_mirror()
            flipped = bits[:20] + "10"[int(bits[20])] + bits[21:]
            expected = "unknown-badge" if card_format["encoding"] == "serial" else "wrong-parity"
            until(lambda card=flipped, reason=expected: self.present("cards", bus, f"0 card {card}") == reason, card_format)
            self.assertEqual(self.present("cards", bus, f"0 card {bits}"), "granted", card_format)
            self.await_pulses(bus, count)
        until(lambda: len(bus.having(colour="Green")) == len(formats), "the reader shows each opening")
        self.assertTrue(bus.having(colour="Red") and bus.having(command="Buzzer"))

    def test_a_pin_opens_with_its_card_and_is_stored_nowhere(self):
        bus = self.counterpart("osdp_bus.py", "serial", KEY)
        self.declare("vault", bus, requires_pin=True)
        self.gateway.api("POST", "/people/anna/pin", {"pin": "0739184652"})
        self.connect("vault", bus, requires_pin=True)
        self.assertEqual(self.present("vault", bus, f"0 card {CARD}", "0 keys 0739184653#"), "wrong-pin")
        self.assertEqual(self.present("vault", bus, f"0 card {CARD}", "0 keys 0739184652#"), "granted")
        self.await_pulses(bus, 1)
        self.assertEqual(self.gateway.files_with(b"073918465"), [])

    def test_an_output_without_a_timer_needs_another_bound_and_an_unused_input_gets_a_meaning(self):
        bus, gateway = self.counterpart("osdp_bus.py", "serial", f"{KEY}-untimed"), self.gateway
        self.declare("shed", bus)
        gateway.cli("device", "secret", "hq/shed", stdin=KEY)
        gateway.await_status("no-timer", "shed")
        unlock = {"class": "opening", "expiry_ms": 3000, "bound": {"device": {"pulse_ms": 1000}}, "ack": "done"}
        lock = {"id": "lock", "type": "lock", "fail_mode": "secure", "state": {"lock": {}}, "commands": {"unlock": unlock}}
        driver = {"protocol": "osdp", "bounded_by": {"setting": "timer relay K1"}}
        gateway.apply({"kind": "profile", "name": "bounded", "version": 1, "capabilities": [lock], "driver": driver})
        gateway.apply(device("shed", "bounded", {"port": bus.port, "address": 0, "baud": self.baud}, egress="mechanical"))
        self.await_door("shed")
        gateway.await_mirror()
        self.assertEqual(self.present("shed", bus, f"0 card {CARD}"), "granted")
        until(lambda: [order["control"] for order in bus.having(command="Output")][:2] == [2, 1], "the output goes on, then off")
        gateway.await_reading("shed", "lock", "locked")

        bus.do("0 input 1 1")
        until(lambda: "input/1" in str(gateway.api("GET", "/devices/hq/shed-reader")["telemetry"]), "the input is counted")
        self.declare("shed", bus, profile="bounded", treat_as={"input/1": "tampered"})
        for cable, status in [("cut", "no-answer"), ("good", "online")]:
            bus.do(f"0 cable {cable}")
            gateway.await_status(status, "shed-reader")
        until(lambda: gateway.alarms("shed-reader") == {"tampered": 1}, "the alarm that is on after the reconnection")

    def test_contact_exit_button_tamper_and_modes(self):
        bus, gateway = self.counterpart("osdp_bus.py", "serial", KEY), self.gateway
        self.connect("side", bus, profile="osdp-monitored-door", wires={"contact_input": "not 0", "exit_input": 1})
        gateway.await_reading("side", "open", True)
        bus.do("0 input 0 1")
        gateway.await_reading("side", "open", False)
        bus.do("0 tamper 1")
        until(lambda: gateway.alarms("side-reader") == {"tampered": 1}, "the guard has the alarm")
        gateway.api("POST", "/door-control/hq/side/hold", {"minutes": 10, "reason": "delivery"})
        gateway.await_reading("side", "lock", "unlocked")
        gateway.cli("door-mode", "lockdown", "hq", "--reason", "drill")
        self.addCleanup(gateway.cli, "door-mode", "end-lockdown", "hq", "--reason", "over")
        gateway.await_reading("side", "lock", "locked")
        self.assertEqual(self.present("side", bus, f"0 card {CARD}"), "lockdown")
        bus.do("0 input 1 1")
        self.await_pulses(bus, 1)


class IsolatedSite(DoorCase):
    sites = ["hq", "lab", "plant"]

    def test_a_card_opens_while_the_other_sites_are_down(self):
        bus = self.counterpart("osdp_bus.py", free_port(), KEY)
        self.connect("front", bus)
        for other in self.gateways[1:]:
            other.stop()
        self.assertEqual(self.present("front", bus, f"0 card {CARD}"), "granted")
        self.await_pulses(bus, 1)
