"""The receiver for ZKTeco terminals, against the simulated terminal of django-fingerprint-attendance."""

import http.client
from datetime import datetime, timedelta
from types import SimpleNamespace
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

from fingerprint_attendance.testing.simulator import ADMSDeviceSimulator
from harness import Case, device, until

ZONE = "Asia/Kolkata"


class Transport:
    """What the simulator expects of Django's test client."""

    def __init__(self, port):
        self.port = port

    def get(self, path, query, **_):
        return self.post(f"{path}?{urlencode(query)}", None)

    def post(self, path, data, **_):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        connection.request("GET" if data is None else "POST", path, data)
        with connection.getresponse() as response:
            return SimpleNamespace(status_code=response.status, content=response.read())


class Terminals(Case):
    def test_a_log_reaches_the_roll_call_once(self):
        gateway, port = self.gateway, self.gateway.zkteco_port
        self.assertRaises(ConnectionError, Transport(port).get, "/", {})
        firmwares = ["legacy", "push2", "biodata"]
        declared = [device(name, "zkteco-terminal", {"serial": name, "source": "127.0.0.1"}) for name in firmwares]
        elsewhere = device("elsewhere", "zkteco-terminal", {"serial": "elsewhere", "source": "127.0.0.2"})
        gateway.apply({"kind": "site", "name": "hq", "time_zone": ZONE}, elsewhere, *declared)
        gateway.await_status("no-call", *firmwares)

        now = datetime.now(ZoneInfo(ZONE))
        for name in firmwares:
            terminal = ADMSDeviceSimulator(Transport(port), serial=name, firmware=name)
            terminal.handshake()
            terminal.go_offline()
            terminal.punch(f"{name}Old", now - timedelta(days=2))
            terminal.punch(f"{name}Gone", now - timedelta(hours=2))
            terminal.go_online()
            terminal.punch(f"{name}Gone", now - timedelta(hours=1), status=1)
            self.assertEqual(terminal.handshake()["ATTLOGStamp"], "3")
            terminal.uploaded = 0
            terminal.punch(f"{name}Here", now)
            self.assertEqual((terminal.pending(), terminal.push_user("7", "Ada").status), ([], 200))
        gateway.await_status("online", *firmwares)
        until(lambda: "biodataHere" in str(gateway.audit("action=access.admitted")), "the last entry is recorded")
        self.assertEqual(len(gateway.audit("action=access.admitted")), 9)
        roll_call = str(gateway.api("GET", "/muster/hq"))
        self.assertEqual([f"push2{user}" in roll_call for user in ["Here", "Gone", "Old"]], [True, False, False])
        for serial in ["unknown", "elsewhere"]:
            self.assertEqual(ADMSDeviceSimulator(Transport(port), serial=serial).get("cdata", options="all").status, 403)
