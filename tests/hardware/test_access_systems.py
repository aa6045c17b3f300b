"""What connectors need of a real gateway beyond their requests: ZKTeco's calls, UniFi's QR code, and Gallagher's zones.

No package has a counterpart for them, so these simulations are Spalla's own, and are no evidence for the manual.
"""

import base64
import json
import re
import threading
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from zoneinfo import ZoneInfo

from harness import HTTP, Case, device, until

ZONE = "Asia/Kolkata"
LOCK, RESUME = "CONTROL DEVICE 06020100", "CONTROL DEVICE 06020000"
PICTURE = b"\x89PNG\r\n\x1a\n\0 of UniFi"


class Zkteco:
    def __init__(self, port):
        self.port, self.controls, self.stopped = port, [], threading.Event()
        self.tables = {"user": [{"Pin": "900", "CardNo": "77"}], "userauthorize": []}
        threading.Thread(target=self.run, daemon=True).start()

    def call(self, path, body=None, query=""):
        with HTTP.open(f"http://127.0.0.1:{self.port}/iclock/{path}?SN=A1&{query}", body and body.encode(), 30) as response:
            return response.read().decode()

    def run(self):
        while not self.stopped.wait(0.2):
            with suppress(OSError):
                for number, command in re.findall(r"^C:(\d+):(.*)", self.call("getrequest"), re.M):
                    self.call("devicecmd", f"ID={number}&Return={self.execute(number, command)}&CMD=DATA")

    def execute(self, number, command):
        if command.startswith("GET OPTIONS"):
            flag = 1 if self.controls[-1:] == [LOCK] else 2
            self.call("querydata", f"LockCount=2,DateFmtFunOn=1,MulCardUserFunOn=,Door2MaskFlag={flag}", f"type=options&cmdid={number}")
        elif search := re.match(r"DATA QUERY tablename=(\w+),.*filter=(?:\*|(\w+)=(.*))", command):
            table, key, value = search.groups()
            if table not in self.tables:
                return -629
            rows = ["\t".join(map("=".join, row.items())) for row in self.tables[table] if row.get(key) == value]
            self.call("querydata", "".join(f"{table} {row}\r\n" for row in rows) or None, f"type=tabledata&cmdid={number}")
            return len(rows)
        elif change := re.match(r"DATA (UPDATE|DELETE) (\w+) (.*)", command):
            verb, table, fields = change.groups()
            row = dict(field.split("=", 1) for field in fields.split("\t"))
            self.tables[table] = [old for old in self.tables[table] if old["Pin"] != row["Pin"]] + [row] * (verb == "UPDATE")
        else:
            self.controls.append(command)
        return 0


class Unifi(BaseHTTPRequestHandler):
    def respond(self):
        visitors, path = self.server.visitors, self.path.split("?")[0].removeprefix("/api/v1/developer")
        body, data = json.loads(self.rfile.read(int(self.headers.get("content-length", 0))) or "{}"), None
        match self.command, path:
            case "GET", "/visitors":
                data = visitors
            case "POST", "/visitors":
                visitors.append(data := {"id": "v1", **body})
            case "PUT", "/visitors/v1":
                visitors[0].update(body)
            case "PUT", "/visitors/v1/qr_codes":
                self.server.codes += 1
        is_picture = path.endswith("/download/v1") and self.server.codes
        self.send_response(200)
        self.send_header("content-type", "image/png" if is_picture else "application/json")
        self.end_headers()
        self.wfile.write(PICTURE if is_picture else json.dumps({"code": "SUCCESS", "data": data}).encode())

    do_GET = do_POST = do_PUT = respond

    def log_message(self, *_):
        pass


class Gallagher(BaseHTTPRequestHandler):
    """Two doors into one zone."""

    def respond(self):
        self.rfile.read(int(self.headers.get("content-length", 0)))
        commands, zone = self.server.commands, {"entryAccessZone": {"href": "/api/access_zones/40"}}
        is_command = self.path in ["/lockDown", "/cancelLockDown"]
        commands += [self.path] * is_command
        flags = ["closed", "secure"] + ["lockedDown"] * (commands[-1:] == ["/lockDown"])
        body = zone | {
            "results": [zone | {"id": door} for door in "12"],
            "commands": {name: {"href": f"/{name}"} for name in ["lockDown", "cancelLockDown"]},
            "updates": [{"id": item, "statusFlags": flags} for item in ["1", "2", "40"]],
        }
        self.send_response(204 if is_command else 200)
        self.send_header("content-type", "application/json")
        self.end_headers()
        self.wfile.write(b"" if is_command else json.dumps(body).encode())

    do_GET = do_POST = respond
    log_message = Unifi.log_message


def serve(case, handler, secret):
    server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    case.addCleanup(server.server_close)
    case.addCleanup(server.shutdown)
    for folder in (one.folder / "secrets" for one in case.gateways):
        folder.mkdir(exist_ok=True)
        (folder / secret).write_text("hosts: [ 127.0.0.1 ]\ntoken: simulated\n")
    return server


class Systems(Case):
    sites = ["hq", "lab"]

    def connect(self, name, connector, parameters, door, **keys):
        access = {"ids": {"from": 900, "to": 999}, "levels": {f"hq/{name}": door}}
        connection = {"kind": "connection", "name": name, "connector": connector, "parameters": parameters, "access": access, **keys}
        lock = device(name, f"{name}-door", {"door": door}, connection=name, egress="mechanical")
        self.gateway.apply({"kind": "site", "name": "hq", "time_zone": ZONE}, connection, lock)

    def await_records(self, name, *states):
        until(lambda: sorted(one["state"] for one in self.gateway.api("GET", f"/access-systems/{name}")["records"]) == [*states], states)

    def test_a_controller_that_calls_another_gateway_gets_people_and_reports_them(self):
        gateway, called = self.gateways
        controller = Zkteco(called.zkteco_port)
        self.addCleanup(controller.stopped.set)
        foreign = dict(controller.tables)
        self.connect("zkteco", "zkteco", {"source": "127.0.0.1", "serial": "A1"}, "2")
        gateway.await_status("online", "zkteco")
        gateway.cli("connection", "check", "zkteco")

        anna = {"kind": "person", "id": "anna", "name": "Anna", "cards": ["4711"]}
        ben = {"kind": "person", "id": "ben", "cards": ["77"]}
        gateway.apply(anna, ben, {"kind": "access-rule", "name": "all", "everybody": True, "doors": ["hq/zkteco"]})
        self.await_records("zkteco", "confirmed", "failed")
        (_, user), (right,) = controller.tables.values()
        self.assertEqual((user["CardNo"], right["Pin"], right["AuthorizeDoorId"]), ("4711", user["Pin"], "2"))

        line = f"time={datetime.now(ZoneInfo(ZONE)):%F %T}\tpin={user['Pin']}\teventaddr=2\tevent=0\tindex=1"

        def is_acknowledged():
            with suppress(OSError):
                return controller.call("cdata", line, "table=rtlog")

        for _ in range(2):
            until(is_acknowledged, "the passage is committed")
        (passage,) = until(lambda: gateway.audit("action=access.admitted"), "the passage is recorded")
        self.assertIn("anna", str(passage))
        gateway.apply(anna | {"active": False})
        until(lambda: controller.tables == foreign, "only the foreign user is left")

        gateway.cli("door-mode", "lockdown", "hq", "--reason", "drill")
        gateway.await_reading("zkteco", "mode", "held-shut")
        gateway.cli("door-mode", "end-lockdown", "hq", "--reason", "over")
        gateway.await_reading("zkteco", "mode", "normal")
        self.assertEqual(set(controller.controls), {LOCK, RESUME})

    def test_the_page_of_a_visitor_shows_the_code_that_the_system_has_made(self):
        gateway, server = self.gateway, serve(self, Unifi, "unifi")
        server.visitors, server.codes = [], 0
        self.connect("unifi", "unifi-access", {"url": f"http://127.0.0.1:{server.server_port}"}, "a" * 36, secrets={"token": "unifi"})
        settings = {"kind": "settings", "flow": "spalla/visitor", "site": "hq", "values": {"approval": "never", "entrances": ["hq/unifi"]}}
        gateway.apply({"kind": "person", "id": "zoe", "name": "Zoe"}, settings)
        gateway.await_mirror()
        end = (datetime.now(timezone.utc) + timedelta(hours=1)).isoformat()
        visit = gateway.api("POST", "/visits", {"site": "hq", "visitor": {"name": "Vera"}, "host": "zoe", "until": end})["id"]
        token = gateway.api("POST", "/kiosk/check-in", {"code": gateway.api("POST", f"/visits/{visit}/pass")["code"]})["token"]
        self.await_records("unifi", "confirmed")
        picture = base64.b64encode(PICTURE)
        until(lambda: picture in HTTP.open(f"{gateway.url}/guest/{token}", timeout=30).read(), "the page has the code")
        page = HTTP.open(f"{gateway.url}/guest/{token}", timeout=30).read()
        self.assertLess(page.index(picture), page.index(b"Code for checking out"))
        self.assertEqual((server.codes, gateway.files_with(picture, PICTURE)), (1, []))


class Zones(Case):
    def test_a_zone_stays_locked_while_one_of_its_doors_is_locked_down(self):
        gateway, server = self.gateway, serve(self, Gallagher, "cc")
        server.commands, parameters = [], {"url": f"http://127.0.0.1:{server.server_port}", "card_type": "1"}
        connection = {"kind": "connection", "name": "cc", "connector": "gallagher", "parameters": parameters, "secrets": {"key": "cc"}}
        doors = [device(f"d{door}", "gallagher-door", {"door": door}, connection="cc", egress="mechanical") for door in "12"]
        gateway.apply(connection, *doors, *({"kind": "area", "name": f"a{door}", "doors": [f"hq/d{door}"]} for door in "12"))
        gateway.await_status("online", "d1", "d2")
        until(lambda: "events may be missing" in str(gateway.api("GET", "/connections/cc")["problem"]), "the lack of events is a problem")
        for door in "12":
            gateway.cli("door-mode", "lockdown", "hq", "--area", f"a{door}", "--reason", "drill")
            until(lambda door=door: len(server.commands) >= int(door), "the zone is locked")
        gateway.cli("door-mode", "end-lockdown", "hq", "--area", "a1", "--reason", "over")
        until(lambda: "its zone stays locked" in str(gateway.api("GET", "/connections/cc")["problem"]), "the end is withheld")
        self.assertEqual(set(server.commands), {"/lockDown"})
        gateway.cli("door-mode", "end-lockdown", "hq", "--area", "a2", "--reason", "over")
        until(lambda: server.commands[-1] == "/cancelLockDown", "the zone is back to normal")
