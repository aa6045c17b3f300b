"""How a failure reaches a person: a mail server, and a service that misses the calls of a gateway."""

import email
import email.policy
import http.server
import socketserver
import threading
import time
from dataclasses import dataclass

from network import OWN_IP

SMTP_PORT = 25
HEARTBEAT_URL = f"http://{OWN_IP}/ping"
# As the manual sets the service up.
SILENCE_MAX_S = 60


@dataclass
class Mail:
    at: float
    to: str
    text: str


class Mailbox(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__((OWN_IP, SMTP_PORT), SmtpSession)
        self.mails: list[Mail] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()


class SmtpSession(socketserver.StreamRequestHandler):
    server: Mailbox

    def handle(self) -> None:
        self.wfile.write(b"220 mailbox\r\n")
        for line in self.rfile:
            if line.upper().startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                self.receive_message()
            self.wfile.write(b"221 bye\r\n" if line.upper().startswith(b"QUIT") else b"250 ok\r\n")

    def receive_message(self) -> None:
        lines = []
        for line in self.rfile:
            if line == b".\r\n":
                message = email.message_from_bytes(b"".join(lines), policy=email.policy.default)
                text = f"{message['subject']}\n{message.get_body(('plain', 'html')).get_content()}"
                self.server.mails.append(Mail(time.monotonic(), message["to"], text))
                return
            lines.append(line.removeprefix(b"."))


class HeartbeatMonitor(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        self.calls: list[float] = []
        # Unlike that of HTTPServer, this one does not look up the name of the machine.
        socketserver.TCPServer.__init__(self, (OWN_IP, 80), HeartbeatCall, bind_and_activate=False)
        socketserver.TCPServer.server_bind(self)
        self.server_activate()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def alerted_at(self) -> float | None:
        """Like such services, it alerts only after it has had a call."""
        if not self.calls or time.monotonic() < self.calls[-1] + SILENCE_MAX_S:
            return None
        return self.calls[-1] + SILENCE_MAX_S


class HeartbeatCall(http.server.BaseHTTPRequestHandler):
    server: HeartbeatMonitor

    def do_GET(self) -> None:
        self.server.calls.append(time.monotonic())
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass
