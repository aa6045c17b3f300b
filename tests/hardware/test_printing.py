"""Badges from a real gateway, through a ZPL renderer and the IPP printer of CUPS, to the reader of a door."""

import base64
import hashlib
import io
import json
import socket
import ssl
from datetime import datetime, timedelta, timezone

from harness import Case, free_port, until
from paho.mqtt.client import CallbackAPIVersion, Client
from PIL import Image
from printed_pages import picture, qr_code

BUILDING = """
{ kind: area, name: main-entrance, doors: [ hq/gate ] }
---
{ kind: person, id: zoe, name: Zoë Żółć, roles: [ host ] }
---
{ kind: settings, flow: spalla/visitor, values: { approval: never, photo: true } }
"""
LOGO = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 20 10"><rect width="20" height="10" fill="#246"/></svg>'


class Printing(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.commands = []
        gate = cls.connect("gate", profile="turnstile")
        gate.on_message = lambda client, _, message: cls.obey(client, json.loads(message.payload))
        gate.subscribe("spalla/v1/hq/gate/command", qos=1)
        cls.reader = cls.connect("reader", profile="qr-reader", opens="hq/gate")
        cls.gateway.apply(BUILDING, {"kind": "organisation", "title": "Acme", "logo": LOGO})

    @classmethod
    def connect(cls, name, **keys):
        client = Client(CallbackAPIVersion.VERSION2, client_id=f"hq-{name}")
        client.username_pw_set(f"hq/{name}", cls.gateway.api("POST", "/devices", {"id": f"hq/{name}", **keys})["password"])
        client.connect("127.0.0.1", cls.gateway.mqtt_port)
        client.loop_start()
        cls.addClassCleanup(client.disconnect)
        until(client.is_connected, f"{name} connects")
        return client

    @classmethod
    def obey(cls, gate, command):
        cls.commands.append(command["name"])
        gate.publish("spalla/v1/hq/gate/ack", json.dumps({"id": command["id"], "status": "done"}), qos=1)

    def setUp(self):
        self.jobs = self.folder / self.id()[-20:]
        self.jobs.mkdir()

    def use_printer(self, address, **keys):
        self.gateway.apply(
            {"kind": "printer", "name": "desk", "site": "hq", "address": address, "width_mm": 101.6, "length_mm": 50.8, **keys}
        )

    def ipp_printer(self, formats, command="/bin/true"):
        """Returns its port. It does not start without a message bus, and gets an empty one, so that it announces nothing."""
        port = free_port()
        bus = self.folder / f"bus{port}"
        self.start(["dbus-daemon", "--session", "--nofork", f"--address=unix:path={bus}"])
        until(bus.exists, "the bus starts")
        options = ["-r", "off", "-n", "localhost", "-p", port, "-k", "-d", self.jobs, "-K", self.jobs, "-c", command, "-f", formats]
        self.start(["env", f"DBUS_SYSTEM_BUS_ADDRESS=unix:path={bus}", "ippeveprinter", *options, "badges"])

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        until(listens, "the printer starts")
        return port

    def admit(self, name):
        self.gateway.await_mirror()
        end = (datetime.now(timezone.utc) + timedelta(hours=1)).isoformat()
        visit = {"site": "hq", "visitor": {"name": name, "company": "~JA^XA & Co."}, "host": "zoe", "until": end, "check_in": True}
        return self.gateway.api("POST", "/visits", visit)["id"]

    def await_step(self, visit, step):
        return until(lambda: self.gateway.audit(f"subject={visit}&action=visit.{step}"), f"{visit}: {step}")

    def job(self, ending, count=1):
        """The newest of exactly so many. The ZPL renderer is slow on a busy machine."""
        (last,) = until(lambda: sorted(self.jobs.glob(f"*.{ending}"))[count - 1 :], f"job {count} arrives", 180)
        return last

    def assert_opens(self, job):
        before = self.commands.count("open")
        self.reader.publish("spalla/v1/hq/reader/event/presented", json.dumps({"id": str(job)[-30:], "token": qr_code(job)}), qos=1)
        until(lambda: self.commands.count("open") > before, "the code on the badge opens the gate")

    def outcome_of_test(self):
        return self.gateway.api("POST", "/printers/desk/test")["outcome"]

    def test_zpl_gives_one_badge_for_any_name_with_logo_and_photo(self):
        self.use_printer(f"zpl://127.0.0.1:{self.counterpart('zpl_printer.mjs', self.jobs).port}", automatic=True)
        visit = self.admit("Ωμέγα^XZ\t^XA\r\nЩукина")
        self.assertEqual(len(self.await_step(visit, "badge-sent")), 1)
        self.assertEqual([self.job("zpl").read_text().count(command) for command in ("^XA", "^XZ", "~JA")], [1, 1, 0])
        self.assert_opens(self.job("png"))
        self.assertEqual(picture(self.job("png")).crop((700, 30, 780, 75)).getextrema(), (0, 0), "the logo")

        arrival = self.gateway.api("POST", "/kiosk/register", {"visitor": {"name": "Nguyễn Thị Hoa"}, "host": "zoe"})
        photo = io.BytesIO()
        Image.new("RGB", (480, 480)).save(photo, "JPEG")
        upload = {"token": arrival["token"], "picture": f"data:image/jpeg;base64,{base64.b64encode(photo.getvalue()).decode()}"}
        self.gateway.api("POST", "/kiosk/photo", upload)
        self.assertEqual(picture(self.job("png", 2)).crop((30, 140, 130, 260)).getextrema(), (0, 0), "the photo")

    def test_ipp_confirms_a_pdf(self):
        self.use_printer(f"ipp://localhost:{self.ipp_printer('application/pdf')}/ipp/print", automatic=True)
        self.await_step(self.admit("Paula Portable"), "badge-printed")
        self.assert_opens(self.job("pdf"))

    def test_ipp_without_pdf_gets_a_raster_along_a_narrow_roll(self):
        self.use_printer(f"ipp://localhost:{self.ipp_printer('image/pwg-raster')}/ipp/print", width_mm=62, length_mm=100, automatic=True)
        self.await_step(self.admit("Ravi Raster"), "badge-printed")
        self.assertEqual(picture(self.job("pwg")).size, (732, 1181))
        self.assert_opens(self.job("pwg"))

    def test_a_busy_printer_gets_each_job_once(self):
        slow = self.jobs / "slow"
        slow.write_text("#!/bin/sh\nsleep 2\n")
        slow.chmod(0o755)
        self.use_printer(f"ipp://localhost:{self.ipp_printer('application/pdf', slow)}/ipp/print", automatic=True)
        visit = self.admit("Bea Busy")
        self.job("pdf")
        self.assertEqual(self.outcome_of_test(), "printed")
        self.await_step(visit, "badge-printed")
        self.assertIn("SPALLA TEST", qr_code(self.job("pdf", 2)))

    def test_what_was_not_printed_is_reported(self):
        for address, outcome in [
            (f"ipp://localhost:{self.ipp_printer('application/pdf', '/bin/false')}/ipp/print", "refused"),
            (f"ipp://localhost:{self.ipp_printer('image/jpeg')}/ipp/print", "format"),
        ]:
            self.use_printer(address)
            self.assertEqual(self.outcome_of_test(), outcome)
        with socket.socket() as switched_off:
            switched_off.bind(("127.0.0.1", 0))
            for scheme in ("zpl", "ipp"):
                self.use_printer(f"{scheme}://127.0.0.1:{switched_off.getsockname()[1]}")
                self.assertEqual(self.outcome_of_test(), "unreachable")

    def test_ipps_trusts_only_the_pinned_certificate(self):
        port = self.ipp_printer("application/pdf")
        own = hashlib.sha256(ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate(("localhost", port)))).hexdigest()
        for keys, outcome in [
            ({}, "unreachable"),
            ({"certificate_sha256": "ab" * 32}, "unreachable"),
            ({"certificate_sha256": own}, "printed"),
        ]:
            self.use_printer(f"ipps://localhost:{port}/ipp/print", **keys)
            self.assertEqual(self.outcome_of_test(), outcome)
        self.job("pdf")
