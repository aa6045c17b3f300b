"""Records counterparts through a real gateway, and replays that and the files of tests/recordings."""

import json
import socket
from concurrent.futures import ThreadPoolExecutor, wait
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from doors import CARD, KEY, DoorCase
from harness import device, free_port, until
from my_dc09_spt.msg.dc09_msg import dc09_msg
from paho.mqtt.publish import single
from test_access_systems import Zkteco, serve


class Scim(BaseHTTPRequestHandler):
    def do_GET(self):
        person = {"id": "88213", "userName": "vera@vogel.example", "displayName": "Vera Vogel", "active": True}
        self.send_response(200)
        self.send_header("content-type", "application/scim+json")
        self.send_header("x-echo", self.headers["authorization"])
        self.end_headers()
        self.wfile.write(json.dumps({"totalResults": 1, "Resources": [person]}).encode())

    def log_message(self, *_):
        pass


class Recordings(DoorCase):
    def record(self, source, act, hidden, seconds=2):
        """Acts until the recording ends. Returns what is read in it, as text."""
        file = self.folder / f"{source.replace('/', '-')}.json"
        with ThreadPoolExecutor() as pool:
            recording = pool.submit(self.gateway.cli, "record", source, file, "--seconds", str(seconds))
            while not wait([recording], 0.3).done:
                act()
            recording.result()
        text = file.read_text()
        self.assertEqual([secret for secret in hidden if secret.lower() in text.lower()], [], text)
        self.gateway.cli("replay", file)
        changed = json.loads(text)
        changed["samples"][0]["read"] = "something else"
        file.write_text(json.dumps(changed))
        with self.assertRaisesRegex(AssertionError, "FAILED sample 1"):
            self.gateway.cli("replay", file)
        return json.dumps([sample["read"] for sample in json.loads(text)["samples"]])

    def test_the_kept_recordings_are_read_as_before(self):
        files = list((Path(__file__).parents[1] / "recordings").glob("*.json"))
        self.assertTrue(files)
        for file in files:
            self.gateway.cli("replay", file)

    def test_an_osdp_reader_without_its_card_and_pin(self):
        bus = self.counterpart("osdp_bus.py", free_port(), KEY)
        self.connect("front", bus)
        hidden = [KEY, f"{int(CARD, 2) << 6:x}", f"{int(CARD, 2):x}", b"58".hex(), b"47".hex()]
        read = self.record("hq/front-reader", lambda: (bus.do(f"0 card {CARD}"), bus.do("0 keys 5847#")), hidden)
        self.assertRegex(read, r'"length": 26.*"keys"|"keys".*"length": 26')

    def test_a_modbus_module(self):
        module = self.counterpart("modbus_module.py", "tcp", free_port(2), "0")
        self.gateway.apply(device("fan", "modbus-relay", {"port": module.port}))
        self.gateway.await_status("online", "fan")
        self.assertEqual(self.record("hq/fan", lambda: None, ["127.0.0.1"]), '[{"on": false}]')

    def test_an_alarm_panel_without_the_names_in_its_messages(self):
        self.gateway.apply(device("panel", "sia-panel", {"account": "1234", "source": "127.0.0.1", "encryption": "none"}))
        self.gateway.await_status("no-message", "panel")
        frame = dc09_msg("1234").dc09block(1, "SIA-DCS", "#1234|Nri1/CL7^Vera Vogel^]").encode()
        with socket.socket(type=socket.SOCK_DGRAM) as line:
            read = self.record("hq/panel", lambda: line.sendto(frame, ("127.0.0.1", self.gateway.sia_port)), ["Vera", "Vogel"])
        self.assertIn('"means": ["armed"]', read)

    def test_a_camera_without_the_plate_that_it_reads(self):
        camera = self.counterpart("onvif_camera.mjs", free_port(), "s3cret")
        self.gateway.cli("device", "add", "hq/yard", "--profile", "onvif-events", "--parameter", f"host={camera.port}")
        self.gateway.cli("device", "secret", "hq/yard", "--username", "admin", stdin="s3cret")
        self.gateway.await_status("online", "yard")
        read = self.record("hq/yard", lambda: camera.do("tns1:RuleEngine/LineDetector/Crossed Changed Plate KLM4711"), ["KLM", "s3cret"])
        self.assertIn("line-crossed", read)

    def test_an_mqtt_reader_without_its_card(self):
        password = self.gateway.api("POST", "/devices", {"id": "hq/vogel", "profile": "tasmota-rfid"})["password"]
        message = json.dumps({"Time": "2027-03-01T08:15:00", "PN532": {"UID": "94D8FC5F", "Data": "Vera"}})
        login = {"port": self.gateway.mqtt_port, "auth": {"username": "hq/vogel", "password": password}, "hostname": "127.0.0.1"}
        read = self.record("hq/vogel", lambda: single("tele/vogel/SENSOR", message, **login), ["94D8", "Vera", "vogel", password])
        self.assertIn('"event": "presented"', read)

    def test_a_directory_without_its_people_and_its_token(self):
        server = serve(self, Scim, "hr")
        connection = {"kind": "connection", "name": "hr", "connector": "scim", "secrets": {"token": "hr"}, "feeds": ["people"]}
        self.gateway.apply(connection | {"parameters": {"url": f"http://127.0.0.1:{server.server_port}"}})
        self.assertRegex(self.record("hr", lambda: None, ["Vera", "Vogel", "88213", "simulated"], 1), r'^\[true, .*"records": \[\{"')

    def test_an_access_controller_without_the_cards_that_it_gets(self):
        controller = Zkteco(self.gateway.zkteco_port)
        self.addCleanup(controller.stopped.set)
        connection = {"kind": "connection", "name": "zk", "connector": "zkteco", "parameters": {"source": "127.0.0.1", "serial": "A1"}}
        access = {"ids": {"from": 901, "to": 999}, "levels": {"hq/zk": "2"}}
        self.gateway.apply(connection | {"access": access}, device("zk", "zkteco-door", {"door": 2}, connection="zk", egress="mechanical"))
        self.gateway.await_status("online", "zk")
        person = {"kind": "person", "id": "vogel", "name": "Vera Vogel", "cards": ["4711815"]}
        changes = [{"kind": "access-rule", "name": "zk", "people": ["vogel"], "doors": ["hq/zk"]}]
        read = self.record("zk", lambda: changes and self.gateway.apply(person, changes.pop()), ["Vera", "Vogel", "4711815"], 8)
        until(lambda: "4711815" in str(controller.tables), "the controller has the card")
        self.assertNotIn("the connector has no", read)
