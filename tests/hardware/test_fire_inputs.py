"""A fire from each ready profile of a real product: against pymodbus, libosdp, the transmitter of my-dc09-spt, and a played Shelly."""

import json
import socket

from doors import KEY
from harness import Case, device, free_port, until
from my_dc09_spt.msg.dc03_msg import dc03_msg
from my_dc09_spt.msg.dc05_msg import dc05_msg
from my_dc09_spt.msg.dc09_msg import dc09_msg
from paho.mqtt.client import CallbackAPIVersion, Client

PASSWORD = "the password of a Shelly"


class Contact:
    """The relay of a panel on the second input of a device. Each has a plan of its own, with its name."""

    def __init__(self, gateway, profile, is_normally_closed, parameters):
        self.gateway, self.is_normally_closed = gateway, is_normally_closed
        contact = "normally-closed" if is_normally_closed else "normally-open"
        self.name = f"{profile}-{contact}"
        self.set_fire(False)
        declared = device(self.name, f"{profile}-fire-input", {"contact": contact, "input": 1} | parameters, zone="wing")
        gateway.apply(declared, plan(self.name, zone="wing"))

    def set_fire(self, is_burning):
        self.set_input(int(is_burning != self.is_normally_closed))

    def await_reading(self, is_burning):
        self.gateway.await_reading(self.name, "input", "active" if is_burning != self.is_normally_closed else "inactive")


class Modbus(Contact):
    def __init__(self, case, is_normally_closed):
        self.module = case.counterpart("modbus_module.py", "tcp", free_port(2))
        super().__init__(case.gateway, "modbus", is_normally_closed, {"port": self.module.port})

    def set_input(self, state):
        self.module.do(f"input 1 {state}")

    def set_cable(self, is_good):
        self.module.do(f"cable {'good' if is_good else 'cut'}")


class Osdp(Contact):
    def __init__(self, case, is_normally_closed):
        self.bus = case.counterpart("osdp_bus.py", free_port(), KEY)
        super().__init__(case.gateway, "osdp", is_normally_closed, {"port": self.bus.port})
        case.gateway.cli("device", "secret", f"hq/{self.name}", stdin=KEY)

    def set_input(self, state):
        self.bus.do(f"0 input 1 {state}")

    def set_cable(self, is_good):
        self.bus.do(f"0 cable {'good' if is_good else 'cut'}")


class Shelly(Contact):
    """Reports only changes while it is connected, and answers `Input.GetStatus`."""

    def __init__(self, case, is_normally_closed):
        self.client = Client(CallbackAPIVersion.VERSION2)
        self.prefix = f"shelly{int(is_normally_closed)}"
        super().__init__(case.gateway, "shelly", is_normally_closed, {"prefix": self.prefix})
        case.gateway.api("POST", "/devices", {"id": f"hq/{self.name}", "password": PASSWORD})
        self.client.username_pw_set(f"hq/{self.name}", PASSWORD)
        self.client.reconnect_delay_set(1, 1)
        self.client.on_connect = lambda client, *_: client.subscribe(f"{self.prefix}/rpc", 1)
        self.client.on_message = self.answer
        self.set_cable(True)
        case.addCleanup(self.set_cable, False)

    def answer(self, client, _data, message):
        request = json.loads(message.payload)
        is_understood = request["method"] == "Input.GetStatus" and request["params"] == {"id": 1}
        result = {"result": {"id": 1, "state": self.state}} if is_understood else {"error": {"code": -105, "message": "not found"}}
        client.publish(f"{request['src']}/rpc", json.dumps({"id": request["id"], "src": "shellyplusi4", "dst": request["src"]} | result))

    def notify(self, state, **options):
        change = {"src": "shellyplusi4", "method": "NotifyStatus", "params": {"ts": 12.5, "input:1": {"id": 1, "state": state}}}
        return self.client.publish(f"{self.prefix}/events/rpc", json.dumps(change), **options)

    def set_input(self, state):
        self.state = None if state is None else bool(state)
        if self.client.is_connected():
            self.notify(self.state)

    def set_cable(self, is_good):
        if is_good:
            self.client.connect_async("127.0.0.1", self.gateway.mqtt_port)
            self.client.loop_start()
        else:
            self.client.disconnect()
            self.client.loop_stop()


def plan(name, **trigger):
    started_by = [{"device": f"hq/{name}", "event": "fire-confirmed"} | trigger]
    return {"kind": "emergency-plan", "name": f"hq/{name}", "fire": True, "started_by": started_by, "doors": [{"mode": "release"}]}


class FireInputs(Case):
    def fires(self):
        """When each plan in force began."""
        return {emergency["plan"]: emergency["since"] for emergency in self.gateway.api("GET", "/emergencies")}

    def inputs_in_alarm(self):
        return {one["id"] for emergency in self.gateway.api("GET", "/emergencies") for one in emergency["inputs_in_alarm"]}

    def end(self, name):
        self.gateway.api("POST", f"/sites/hq/emergencies/{name}/end", {"reason": "all clear"})

    def await_fires(self, inputs, what):
        until(lambda: set(self.fires()) == {one.name for one in inputs}, what)

    def calm(self, inputs):
        """Resets the panels, which ends nothing, and gives the all-clear."""
        before = self.fires()
        for one in inputs:
            one.set_fire(False)
        for one in inputs:
            one.await_reading(False)
        until(lambda: not self.inputs_in_alarm(), "the plans know of the reset")
        self.assertEqual(self.fires(), before)
        for one in inputs:
            self.end(one.name)
        self.await_fires([], "all is calm")

    def test_each_contact_is_a_level(self):
        gateway = self.gateway
        inputs = [kind(self, is_normally_closed) for kind in [Modbus, Osdp, Shelly] for is_normally_closed in [False, True]]
        gateway.await_mirror()
        for one in inputs:
            one.await_reading(False)
        shelly = inputs[4]
        shelly.notify(True, qos=1, retain=True).wait_for_publish(30)
        self.assertEqual(self.fires(), {}, "neither a contact at rest nor a retained value is a fire")

        for one in inputs:
            for is_burning in [True, False, True, False, True]:
                one.set_fire(is_burning)
        self.await_fires(inputs, "a contact that bounces is a fire")
        for one in inputs:
            one.await_reading(True)
        until(lambda: self.inputs_in_alarm() == {f"hq/{one.name}" for one in inputs}, "each input keeps its plan in force")
        self.calm(inputs)

        gateway.stop()
        for one in inputs:
            one.set_fire(True)
        gateway.launch()
        until(gateway.is_ready, "the gateway is back", 90)
        self.await_fires(inputs, "a fire that began while the gateway was down")
        self.calm(inputs)

        for one in inputs:
            one.set_cable(False)
        until(lambda: all("lost" in gateway.alarms(one.name) for one in inputs), "a lost input is an alarm", 90)
        for one in inputs:
            one.set_fire(True)
            one.set_cable(True)
        self.await_fires(inputs, "a fire that began without a connection")
        self.calm(inputs)

        # A short circuit, an open line, and an input that somebody has made a button.
        faults = {inputs[2]: 2, inputs[3]: 3, inputs[4]: None, inputs[5]: None}
        for one, state in faults.items():
            self.assertNotIn("input-fault", gateway.alarms(one.name))
            one.set_input(state)
        until(lambda: all("input-fault" in gateway.alarms(one.name) for one in faults), "a fault is an alarm")
        self.assertEqual(self.fires(), {})

    def test_only_the_alarm_codes_of_a_chosen_panel_are_a_fire(self):
        gateway, panel = self.gateway, dc09_msg("1234", receiver=0, line=0)
        parameters = {"account": "1234", "source": "127.0.0.1", "encryption": "none"}
        gateway.apply(device("sia", "sia-fire-panel", parameters), plan("sia", zone=7))
        gateway.await_mirror()
        gateway.await_status("no-message", "sia")
        fires = ["FA", "FM", "KA", "SA", *(f"111{digit}" for digit in range(8))]
        others = ["FG", "FX", "FI", "FT", "FH", "FR", "FB", "FS", "KT", "KH", "1118", "3110", "1373", "1604"]
        for number, code in enumerate(others + fires, 1):
            if code.isdigit():
                frame = panel.dc09block(number, "ADM-CID", dc05_msg.dc05event("1234", {"q": code[0], "code": code[1:], "zone": "7"}))
            else:
                frame = panel.dc09block(number, "SIA-DCS", dc03_msg.dc03event("1234", {"code": code, "zone": 7}))
            with socket.create_connection(("127.0.0.1", gateway.sia_port), 20) as line:
                line.sendall(frame.encode())
                self.assertEqual(panel.dc09answer(number, line.recv(512).decode())[0], "ACK")
            if code in fires:
                until(lambda: "sia" in self.fires(), code)
                self.end("sia")
            until(lambda: not self.fires(), f"no fire is in force after {code}")
