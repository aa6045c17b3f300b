"""Senders that play a camera, a Modbus module or an alarm panel."""

import json
import re
import socket
import struct
import time
from contextlib import contextmanager, suppress

import inputs
from mocks import mock_server, mock_system
from senders import NAMES, get, http, log_in, start

from gateway import HOST, TIMEOUT_S, NotRefused, wait_for


@contextmanager
def device(gateway, profile, **keys):
    """Yields the id of a new device."""
    name = f"hq/{next(NAMES)}"
    with gateway.declared({"kind": "device", "id": name, "profile": profile, **keys}):
        yield name


def problem(gateway, name):
    """Returns why a device does not get online."""

    def read():
        found = gateway.data("GET", f"devices/{name}")
        if found["online"]:
            raise NotRefused("the device is online")
        return (found["telemetry"] or {}).get("problem")

    return json.dumps(wait_for(read))


@contextmanager
def camera(gateway, picture):
    """Yields the path of its picture in the API."""
    with mock_system(picture, "image/jpeg") as url, device(gateway, "onvif-camera", still_url=url) as name:
        yield f"devices/{name}/still"


def still(gateway, picture):
    with camera(gateway, picture) as path:
        return get(gateway, path)


@contextmanager
def onvif(gateway, notification="", length=0):
    def respond(_, request):
        operation = re.search(r"<s:Body><(\w+)", request.decode())[1]
        content = {
            "GetCapabilities": f"<Capabilities><Events><XAddr>{url}</XAddr></Events></Capabilities>",
            "CreatePullPointSubscription": f"<SubscriptionReference><Address>{url}</Address></SubscriptionReference>",
            "PullMessages": notification,
        }.get(operation, "")
        return f"<Envelope><Body><{operation}Response>{content}</{operation}Response></Body></Envelope>".ljust(length)

    with mock_system(respond, "application/soap+xml") as url:
        with device(gateway, "onvif-events", parameters={"host": url.removeprefix("http://")}) as name:
            yield name


def onvif_response(gateway, length):
    with onvif(gateway, length=length) as name:
        return problem(gateway, name)


def onvif_items(gateway, values):
    """Returns how many of them reach a flow."""
    items = "".join(f'<SimpleItem Name="n{number}" Value="{value}"/>' for number, value in enumerate(values))
    message = f"<Topic>RuleEngine/LineDetector/Crossed</Topic><Message><Message><Data>{items}</Data></Message></Message>"
    with onvif(gateway, f"<NotificationMessage>{message}</NotificationMessage>") as name:
        # Without its site, because a device that a flow names cannot be deleted.
        event = {"with": {"type": "spalla.device.line-crossed"}, "correlate": {"device": {"from": ".subject[3:]", "expect": name[3:]}}}
        started = start(gateway, {"listen": {"to": {"one": event}}})
        kept = wait_for(lambda: gateway.data("GET", f"instances/{started}").get("output"))[0]["data"]
    if list(kept.values()) == values:
        raise NotRefused(kept)
    return f"{len(kept)} items"


@contextmanager
def modbus(gateway, registers=1, delay_ms=0):
    """Yields the device, and the number of registers in each request by its first one."""
    counts, profile = {}, next(NAMES)

    def serve(connection):
        while request := connection.recv(12, socket.MSG_WAITALL):
            transaction, unit, function, first, count = struct.unpack(">H4xBBHH", request)
            counts[first] = count
            time.sleep(delay_ms / 1000)
            connection.sendall(struct.pack(">H2xHBBB", transaction, 3 + 2 * count, unit, function, 2 * count) + bytes(2 * count))

    reads = {name: {"table": "holding", "register": number} for number, name in enumerate(inputs.names(registers))}
    sensor = {"id": "meter", "type": "sensor", "state": dict.fromkeys(reads, {})}
    gateway.declare(inputs.resource("profile", name=profile, capabilities=[sensor], driver={"protocol": "modbus", "reads": reads}))
    with mock_server(serve) as address, device(gateway, profile, parameters={"port": address}) as name:
        yield name, counts


def modbus_registers(gateway, registers):
    with modbus(gateway, registers) as (_, counts):
        wait_for(lambda: sum(counts.values()) >= registers)
    if len(counts) == 1:
        raise NotRefused("one request")
    return f"requests for {[counts[first] for first in sorted(counts)]}"


def modbus_delay(gateway, delay_ms):
    with modbus(gateway, delay_ms=delay_ms) as (name, _):
        return problem(gateway, name)


def sia_frame(codes=1, length=0, code="RP"):
    """`length` is that of the message, without checksum and length."""
    message, checksum = f'"SIA-DCS"0001L0#1234[#1234|N{f"{code}1/" * codes}^'.ljust(length - 2, "x").encode() + b"^]", 0
    for byte in message:
        checksum ^= byte
        for _ in range(8):
            checksum = checksum >> 1 ^ 0xA001 * (checksum & 1)
    return b"\n%04X%04X%b\r" % (checksum, len(message), message)


@contextmanager
def panel(gateway, frame):
    """Yields the device, and the answer to its frame."""
    with device(gateway, "sia-panel", parameters={"account": "1234", "source": HOST, "encryption": "none"}) as name:
        # The gateway listens once it misses the panel.
        problem(gateway, name)
        answer = ""
        with socket.create_connection((HOST, gateway.sia_port), TIMEOUT_S) as connection, suppress(ConnectionError):
            connection.sendall(frame)
            answer = connection.recv(512).decode()
        yield name, answer or "closed"


def sia(gateway, frame):
    with panel(gateway, frame) as (_, answer):
        if '"ACK"' in answer:
            raise NotRefused(answer)
        return answer


def snooze(gateway, minutes):
    guard = {"Authorization": f"Bearer {log_in(gateway)}"}
    with panel(gateway, sia_frame(code="BA")) as (name, _):
        alarm = wait_for(lambda: gateway.data("GET", f"sites/hq/alarms?device={name}"))[0]
        return http("POST", f"sites/hq/alarms/{alarm['id']}/handling", guard)(gateway, {"action": "snooze", "minutes": minutes})
