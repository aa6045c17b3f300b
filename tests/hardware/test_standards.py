"""What a gateway writes for other programs: invitations, read by icalendar and recurring-ical-events; metrics and alerts, by promtool."""

import email
import os
import socketserver
import subprocess
import threading
from datetime import UTC, datetime, time, timedelta
from pathlib import Path
from time import sleep
from zoneinfo import ZoneInfo

import icalendar
import recurring_ical_events
from harness import HTTP, Case, device, until

ZONE = ZoneInfo("Pacific/Auckland")


class MailServer(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                message = email.message_from_bytes(b"".join(iter(lambda: self.rfile.readline() or b".\r\n", b".\r\n")))
                self.server.calendars += [part for part in message.walk() if part.get_content_type() == "text/calendar"]
            self.wfile.write(b"250 ok\r\n")


class Standards(Case):
    def setUp(self):
        self.mail = socketserver.ThreadingTCPServer(("127.0.0.1", 0), MailServer)
        self.mail.daemon_threads, self.mail.calendars = True, []
        threading.Thread(target=self.mail.serve_forever, daemon=True).start()
        self.addCleanup(self.mail.server_close)
        self.addCleanup(self.mail.shutdown)
        server = {"host": "127.0.0.1", "port": self.mail.server_address[1], "encryption": "none", "sender": "desk@example.com"}
        self.gateway.apply(
            {"kind": "site", "name": "hq", "time_zone": ZONE.key},
            {"kind": "organisation", "title": "Acme; Ltd, Auckland", "mail": server},
            device("gate", "turnstile", {}, egress="mechanical"),
            {"kind": "person", "id": "ravi@example.com", "name": "Ravi", "roles": ["host"]},
            {"kind": "area", "name": "main-entrance", "doors": ["hq/gate"]},
        )

    def read(self, method):
        """The next message, which must follow RFC 5546, and be newer than the last."""
        until(lambda: self.mail.calendars, f"a {method}")
        part = self.mail.calendars.pop(0)
        calendar = icalendar.Calendar.from_ical(part.get_payload(decode=True))
        self.assertEqual([part.get_param("method"), calendar["METHOD"]], [method, method])
        for event in calendar.events:
            self.assertEqual(event.errors, [])
            self.assertLessEqual({"ATTENDEE", "DTSTAMP", "DTSTART", "ORGANIZER", "SEQUENCE", "SUMMARY"}, event.keys())
            self.uid = self.uid or event["UID"]
            self.assertEqual(event["UID"], self.uid)
            self.assertGreater(event["SEQUENCE"], self.sequence)
        self.sequence = calendar.events[0]["SEQUENCE"]
        # The sequence of a series counts tenths of a second.
        sleep(0.1)
        return calendar

    def invite(self, name, every, starts):
        """Returns the id of a visit by its start, and the invitation."""
        self.uid, self.sequence = None, -1
        period = {"from": starts[0].isoformat(), "until": (starts[0] + timedelta(hours=1)).isoformat()}
        visit = {"visitor": {"name": name, "email": f"{name}@example.org"}, "host": "ravi@example.com", **period}
        self.gateway.api("POST", "/visits", visit | {"repeat": {"every": every, "last_day": starts[-1].date().isoformat()}})
        calendar = self.read("REQUEST")
        self.assert_dates(calendar, starts)
        return lambda start: next(one["id"] for one in self.gateway.api("GET", f"/visits?day={start.date()}") if name in str(one)), calendar

    def assert_dates(self, calendar, starts):
        found = sorted((event.start, event.duration) for event in recurring_ical_events.of(calendar).all())
        self.assertEqual(found, [(start.astimezone(UTC), timedelta(hours=1)) for start in starts])

    def days(self, count, step=1):
        """At a time that is on the day before in UTC."""
        today = datetime.now(ZONE).date()
        first = datetime.combine(today + timedelta(days=14 - today.weekday()), time(9), ZONE)
        return [first + timedelta(days=number * step) for number in range(count)]

    def test_a_series_is_one_meeting_through_changes_of_the_clocks_moves_and_cancellations(self):
        self.invite("Dana", "working-day", [day for day in self.days(12) if day.weekday() < 5])
        self.invite("Theo", "two-weeks", self.days(3, 14))
        starts = self.days(32, 7)
        visit_at, calendar = self.invite("Wes", "week", starts)

        moved = starts[30] + timedelta(hours=5)
        period = {"from": moved.isoformat(), "until": (moved + timedelta(hours=1)).isoformat()}
        self.gateway.api("POST", f"/visits/{visit_at(moved)}/change", period)
        calendar.add_component(*self.read("REQUEST").events)
        self.assert_dates(calendar, [*starts[:30], moved, starts[31]])

        self.gateway.cli("visit", "cancel", visit_at(starts[5]), "--series")
        self.assert_dates(self.read("REQUEST"), starts[:5])
        self.gateway.cli("visit", "cancel", visit_at(starts[1]))
        (event,) = self.read("CANCEL").events
        self.assertEqual(event["RECURRENCE-ID"].dt, starts[0].astimezone(UTC) + timedelta(days=7))
        self.gateway.cli("visit", "cancel", visit_at(starts[3]), "--series")
        self.assert_dates(self.read("REQUEST"), [starts[0], starts[2]])
        self.gateway.cli("visit", "cancel", visit_at(starts[0]), "--series")
        (event,) = self.read("CANCEL").events
        self.assertNotIn("RECURRENCE-ID", event)

    def test_promtool_accepts_the_metrics_and_the_alerts(self):
        with HTTP.open(f"{self.gateway.url}/metrics") as response:
            metrics = response.read().decode()
        self.assertIn("spalla_", metrics)
        for arguments in (["metrics"], ["rules", Path(__file__).parents[2] / "config/monitoring/alerts.yaml"]):
            command = [f"{os.environ['COUNTERPARTS']}/promtool", "check", *arguments]
            result = subprocess.run(command, input=metrics, capture_output=True, text=True)
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
