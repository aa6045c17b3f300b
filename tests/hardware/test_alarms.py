"""Alarm panels, against the transmitter of my-dc09-spt, and cameras, against the recorded responses of the npm package onvif."""

import contextlib
import socket

from harness import Case, device, free_port, until
from my_dc09_spt.msg.dc03_msg import dc03_msg
from my_dc09_spt.msg.dc05_msg import dc05_msg
from my_dc09_spt.msg.dc09_msg import dc09_msg


def sia(panel, number, code):
    return panel.dc09block(number, "SIA-DCS", dc03_msg.dc03event(panel.account, {"code": code, "zone": 7}))


class Alarms(Case):
    def panel(self, account, **parameters):
        self.gateway.apply(device(account, "sia-panel", {"account": account, "source": "127.0.0.1"} | parameters))
        self.gateway.await_status("no-message", account)

    def send(self, frame, kind=socket.SOCK_STREAM, source="127.0.0.1"):
        with socket.socket(type=kind) as line, contextlib.suppress(ConnectionError):
            line.settimeout(20)
            line.bind((source, 0))
            line.connect(("127.0.0.1", self.gateway.sia_port))
            line.sendall(frame.encode())
            return line.recv(512).decode()

    def answer(self, panel, number, frame, **options):
        return panel.dc09answer(number, self.send(frame, **options))[0]

    def test_each_alarm_of_a_panel_reaches_the_guard_once(self):
        self.panel("1234", encryption="none", silence_s=5)
        panel = dc09_msg("1234", receiver=0, line=0)
        self.assertFalse(self.send(sia(panel, 1, "PA"), source="127.0.0.2"))
        damaged = sia(panel, 1, "PA").replace("PA", "MA")
        for frame in [damaged + sia(panel, 1, "BA"), sia(panel, 1, "BA")]:
            self.assertEqual(self.answer(panel, 1, frame), "ACK")
        self.assertEqual(self.answer(panel, 2, panel.dc09block(2, "ADM-42E", "12]")), "DUH")
        fire = panel.dc09block(3, "ADM-CID", dc05_msg.dc05event("1234", {"code": "110", "q": "1", "zone": "4"}))
        self.assertEqual(self.answer(panel, 3, fire, kind=socket.SOCK_DGRAM), "ACK")
        until(lambda: self.gateway.alarms("1234") == {"burglary": 1, "fire-suspected": 1}, "both alarms")
        second = panel.dc09block(4, "ADM-CID", dc05_msg.dc05event("1234", {"code": "110", "q": "1", "zone": "5"}))
        self.assertEqual(self.answer(panel, 4, second), "ACK")
        until(lambda: {4, 5} <= {one["zone"] for one in self.gateway.api("GET", "/sites/hq/alarms?device=hq/1234")}, "an alarm per zone")
        for number, code in [(5, "CL"), (6, "OP")]:
            self.assertEqual(self.answer(panel, number, sia(panel, number, code)), "ACK")
        until(lambda: {"armed", "disarmed"} <= {one["name"] for one in self.gateway.api("GET", "/devices/hq/1234/events")}, "the arming")
        codes = dict(enumerate((f"{kind}A" for kind in "BFGHKMPQSTUWZ"), 20))
        for zone, code in codes.items():
            frame = panel.dc09block(zone, "SIA-DCS", dc03_msg.dc03event("1234", {"code": code, "zone": zone}))
            self.assertEqual(self.answer(panel, zone, frame), "ACK")
        until(lambda: {*codes} <= {one["zone"] for one in self.gateway.api("GET", "/sites/hq/alarms?device=hq/1234")}, "each type of zone")
        first = self.gateway.api("GET", "/sites/hq/alarms?device=hq/1234&limit=7")
        self.assertEqual({codes.get(one["zone"]) for one in first}, {f"{kind}A" for kind in "FHKMPQS"}, "dangers to life come first")
        self.gateway.await_status("no-message", "1234")

    def test_an_encrypting_panel_is_not_believed_without_its_key_and_the_time(self):
        for account, key in [("128", bytes(range(16))), ("256", bytes(range(32)))]:
            self.panel(account)
            panel = dc09_msg(account, key)
            self.assertEqual(self.answer(panel, 1, sia(dc09_msg(account), 1, "PA")), "NAK")
            self.gateway.cli("device", "secret", f"hq/{account}", stdin=key.hex())
            until(lambda panel=panel: self.answer(panel, 0, panel.dc09poll()) == "ACK", "the key is in use")
            for wrong in [dc09_msg(account), dc09_msg(account, key[::-1]), dc09_msg(account, key, offset=-300)]:
                self.assertEqual(self.answer(wrong, 1, sia(wrong, 1, "PA")), "NAK")
            recorded = sia(panel, 2, "BA")
            for number, frame in [(2, recorded), (3, sia(panel, 3, "BR")), (2, recorded), (4, sia(panel, 4, "TA"))]:
                self.assertEqual(self.answer(panel, number, frame), "ACK")
            until(lambda account=account: self.gateway.alarms(account) == {"burglary": 1, "tampered": 1}, "both alarms")

    def test_a_camera_reports_changes_also_after_it_has_lost_its_subscription(self):
        camera, gateway = self.counterpart("onvif_camera.mjs", free_port(), "s3cret<&"), self.gateway
        gateway.cli("device", "add", "hq/yard", "--profile", "onvif-events", "--parameter", f"host={camera.port}")
        gateway.await_status("login", "yard")
        camera.do("tns1:RuleEngine/TamperDetector/Tamper Initialized IsTamper true")
        gateway.cli("device", "secret", "hq/yard", "--username", "admin", stdin="s3cret<&")
        gateway.await_reading("yard", "motion", True)
        until(lambda: gateway.alarms("yard") == {"tampered": 1}, "the alarm that was on before the subscription")
        for fault in ["forget", "garble"]:
            count = len(camera.having(operation="CreatePullPointSubscription"))
            camera.do(fault)
            until(lambda count=count: camera.having(operation="CreatePullPointSubscription")[count:], "a new subscription")
        self.assertEqual(gateway.alarms("yard"), {"tampered": 1})
        camera.do("tns1:VideoSource/tnsmaker:GlobalSceneChange/ImagingService Changed State 1")
        until(lambda: gateway.alarms("yard") == {"tampered": 2}, "the second alarm")
        self.assertEqual(len(camera.having(status=401)), 1)
        self.assertNotIn("s3cret", str(camera.lines))
        self.assertEqual(gateway.files_with(b"s3cret"), [])

        other = self.counterpart("onvif_camera.mjs", free_port(), "s3cret<&")
        gateway.apply(device("yard", "onvif-events", {"host": other.port}))
        gateway.await_status("login", "yard")
        self.assertNotIn("Password", str(other.lines))
