"""Doors with OSDP readers, and the cards of a person who may pass them."""

from harness import Case, device, until

KEY = "8f3a1c5e7b9d2f4061a3c5e7092b4d6f"
OTHER_KEY = "1b2c3d4e5f60718293a4b5c6d7e8f9a0"
# The same card again during a pulse causes no second one, so tests take the next.
ANNA = {"kind": "person", "id": "anna", "name": "Anna", "cards": ["123-4567", "123-1", "123-2", "123-3", "123-4"]}


def wiegand(facility_bits, number_bits, facility=123, number=4567):
    data = format(facility << number_bits | number, f"0{facility_bits + number_bits}b")
    half = (len(data) + 1) // 2
    return f"{data[:half].count('1') % 2}{data}{1 - data[-half:].count('1') % 2}"


CARD = wiegand(8, 16)


class DoorCase(Case):
    baud = 9_600

    def declare(self, name, bus, address=0, profile="osdp-door", wires=None, **of_reader):
        place = {"port": bus.port, "address": address, "baud": self.baud}
        of_reader = {"opens": f"hq/{name}", "card_format": {"encoding": "wiegand-26"}, **of_reader}
        rule = {"kind": "access-rule", "name": name, "everybody": True, "doors": [f"hq/{name}"]}
        door = device(name, profile, place | (wires or {}), egress="mechanical")
        self.gateway.apply(ANNA, rule, door, device(f"{name}-reader", "osdp-reader", place, **of_reader))

    def connect(self, name, bus, address=0, **keys):
        self.declare(name, bus, address, **keys)
        self.gateway.cli("device", "secret", f"hq/{name}", stdin=KEY)
        self.await_door(name)

    def await_door(self, name):
        self.gateway.await_status("online", name, f"{name}-reader")
        self.gateway.await_reading(name, "lock", "locked")

    def decisions(self, name):
        records = self.gateway.audit(f"action=access&subject=hq/{name}")
        return [record["data"].get("reason", "granted") for record in records if record["action"] != "access.passed"]

    def present(self, name, bus, *orders):
        """Returns the decision."""
        count = len(self.decisions(name))
        for order in orders:
            bus.do(order)
        return until(lambda: self.decisions(name)[count:], f"a decision about {orders}")[0]

    def await_pulses(self, bus, count, address=0):
        until(lambda: len(bus.having(address=address, control=5)) >= count, f"{count} pulses")
        self.assertEqual([pulse["tenths"] for pulse in bus.having(address=address, control=5)], [30] * count)
