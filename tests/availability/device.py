"""A device with one field for its broker: MQTT 3.1.1 over TLS, with the keep-alive that the manual asks for."""

import json
import select
import socket
import ssl
import threading
import time
from pathlib import Path

PORT = 8883
KEEP_ALIVE_S = 5
RECONNECT_PAUSE_S = 0.5
CONNECT_TIMEOUT_S = 2
CONNECT, CONNACK, PUBLISH, PUBACK, SUBSCRIBE, PINGREQ = 0x10, 0x20, 0x30, 0x40, 0x82, 0xC0
QOS_1, DUPLICATE = 0x02, 0x08
PACKET_ID = b"\0\2"

# The name and the data of an event.
Event = tuple[str, dict[str, str]]


def text(value: str) -> bytes:
    encoded = value.encode()
    return len(encoded).to_bytes(2, "big") + encoded


def packet(kind: int, body: bytes = b"") -> bytes:
    length, encoded = len(body), b""
    while length > 127:
        encoded += bytes([length % 128 | 128])
        length //= 128
    return bytes([kind]) + encoded + bytes([length]) + body


class Device:
    """Executes each command, and sends `event` at every `interval_s` if there is one."""

    def __init__(self, name: str, password: str, address: str, folder: Path, event: Event | None, interval_s: float) -> None:
        self.name = name
        self.password = password
        self.address = address
        self.event = event
        self.interval_s = interval_s
        self.tls = ssl.create_default_context(cafile=folder / "mesh-ca/devices-ca.pem")
        self.log_file = folder / "devices.log"
        self.commands: list[tuple[float, str]] = []
        self.logins: list[float] = []
        # The topic, packet id and payload of an alarm, until the gateway acknowledges it.
        self.alarm: bytes | None = None
        self.alarm_flags = QOS_1
        threading.Thread(target=self.run, daemon=True).start()

    def received(self, command: str, since: float) -> list[float]:
        return [at for at, name in self.commands if at > since and name == command]

    def raise_alarm(self, event: str) -> None:
        """Sends it with QoS 1, and again on each new connection."""
        self.alarm_flags = QOS_1
        self.alarm = text(f"spalla/v1/{self.name}/event/{event}") + PACKET_ID + json.dumps({"id": str(time.monotonic_ns())}).encode()

    def run(self) -> None:
        while True:
            try:
                with socket.create_connection((self.address, PORT), CONNECT_TIMEOUT_S) as plain:
                    with self.tls.wrap_socket(plain, server_hostname=self.address) as self.stream:
                        self.log_in()
                        self.serve()
            except OSError as error:
                self.log(str(error))
                time.sleep(RECONNECT_PAUSE_S)

    def log_in(self) -> None:
        # User name, password and a clean session.
        header = text("MQTT") + bytes([4, 0xC2, 0, KEEP_ALIVE_S])
        self.stream.sendall(packet(CONNECT, header + text(self.name) + text(self.name) + text(self.password)))
        if self.receive() != (CONNACK, b"\0\0"):
            raise ConnectionError("the login was refused")
        self.stream.sendall(packet(SUBSCRIBE, b"\0\1" + text(f"spalla/v1/{self.name}/command") + b"\0"))
        self.logins.append(time.monotonic())
        self.log("logged in")

    def log(self, line: str) -> None:
        with self.log_file.open("a") as output:
            output.write(f"{time.monotonic():.3f} {self.name}: {line}\n")

    def serve(self) -> None:
        received_at = sent_event_at = time.monotonic()
        pinged_at = sent_alarm = None
        while True:
            if self.alarm not in (None, sent_alarm):
                sent_alarm = self.alarm
                self.stream.sendall(packet(PUBLISH | self.alarm_flags, sent_alarm))
                self.alarm_flags |= DUPLICATE
            if self.stream.pending() or select.select([self.stream], [], [], 0.02)[0]:
                self.handle(*self.receive())
                received_at, pinged_at = time.monotonic(), None
            now = time.monotonic()
            if pinged_at is None and now - received_at > KEEP_ALIVE_S:
                self.stream.sendall(packet(PINGREQ))
                pinged_at = now
            if pinged_at is not None and now - pinged_at > KEEP_ALIVE_S:
                raise TimeoutError("no answer to a ping")
            if self.event and now - sent_event_at > self.interval_s:
                self.publish(f"event/{self.event[0]}", {**self.event[1], "id": str(time.monotonic_ns())})
                sent_event_at = now

    def handle(self, kind: int, body: bytes) -> None:
        if kind == PUBACK:
            self.alarm = None
        if kind & 0xF0 != PUBLISH:
            return
        command = json.loads(body[2 + int.from_bytes(body[:2], "big") :])
        self.commands.append((time.monotonic(), command["name"]))
        self.log(command["name"])
        self.publish("ack", {"id": command["id"], "status": "done"})

    def publish(self, topic: str, payload: dict[str, str]) -> None:
        self.stream.sendall(packet(PUBLISH, text(f"spalla/v1/{self.name}/{topic}") + json.dumps(payload).encode()))

    def receive(self) -> tuple[int, bytes]:
        kind = self.read(1)[0]
        length = 0
        for shift in range(0, 28, 7):
            digit = self.read(1)[0]
            length |= (digit & 127) << shift
            if digit < 128:
                break
        return kind, self.read(length)

    def read(self, count: int) -> bytes:
        data = b""
        while len(data) < count:
            part = self.stream.recv(count - len(data))
            if not part:
                raise ConnectionError("the gateway has closed the connection")
            data += part
        return data
