"""Senders for MQTT 5. They return the type and the reason code of the broker's answer."""

import socket
from contextlib import contextmanager, suppress

import inputs
from senders import NAMES, run

from gateway import HOST, SECRET, TIMEOUT_S, encode

# The name of each answer, and the position of its reason code.
ANSWERS = {0x20: ("CONNACK", 1), 0x40: ("PUBACK", 2), 0x90: ("SUBACK", -1), 0xE0: ("DISCONNECT", 0)}


def string(text):
    return len(text).to_bytes(2, "big") + text.encode()


def packet(first_byte, body):
    header, length = [first_byte], len(body)
    while length > 127:
        header.append(length & 127 | 128)
        length >>= 7
    return bytes([*header, length]) + body


def exchange(connection, data):
    with suppress(BrokenPipeError, ConnectionResetError):
        connection.sendall(data)
    with suppress(ConnectionResetError), connection.makefile("rb") as stream:
        if first := stream.read(1):
            length = shift = 0
            while (byte := stream.read(1)[0]) > 127:
                length, shift = length | (byte & 127) << shift, shift + 7
            body = stream.read(length | byte << shift)
            name, position = ANSWERS[first[0]]
            return f"{name} {body[position] if position < len(body) else 0:#04x}"
    return "closed"


@contextmanager
def logged_in(port, user, password):
    with socket.create_connection((HOST, port), TIMEOUT_S) as connection:
        answer = exchange(connection, packet(0x10, string("MQTT") + b"\x05\xc2\0\0\0" + b"".join(map(string, ("", user, password)))))
        if answer != "CONNACK 0x00":
            raise OSError(answer)
        yield connection


@contextmanager
def session(gateway, client_id="limits", will=""):
    """Logs in as a new device. Yields the socket, the prefix of its topics, and the answer."""
    device = f"hq/{next(NAMES)}"
    gateway.data("POST", "devices", {"id": device, "profile": "bell", "password": SECRET})
    prefix = f"spalla/v1/{device}/"
    payload = string(client_id) + b"\0" + b"".join(map(string, (prefix + "online", will, device, SECRET)))
    with socket.create_connection((HOST, gateway.mqtt_port), TIMEOUT_S) as connection:
        yield connection, prefix, exchange(connection, packet(0x10, string("MQTT") + b"\x05\xc6\0\0\0" + payload))


def connect(gateway, fields):
    with session(gateway, **fields) as (_, _, answer):
        return answer


def publish(gateway, message):
    """Sends a valid event first, so that a refusal is due to the message."""
    with session(gateway) as (connection, prefix, _):
        messages = [("event/pressed", {"id": "x", "data": {}}), message]
        return ", ".join(exchange(connection, packet(0x32, string(prefix + topic) + b"\0\1\0" + encode(body))) for topic, body in messages)


def subscribe(gateway, topic):
    with session(gateway) as (connection, prefix, _):
        return exchange(connection, packet(0x82, b"\0\1\0" + string(prefix + topic) + b"\0"))


def command(gateway, length):
    """Returns the error of a command whose convention makes a payload of this length."""
    name = next(NAMES)
    capability = {"id": "bell", "type": "sensor", "commands": {"ring": {"class": "neutral", "ack": "none"}}}
    ring = {"publish": {"topic": f"{name}/ring", "payload": f'"x" * {length}'}}
    gateway.declare(inputs.resource("profile", name=name, capabilities=[capability], convention={"commands": {"ring": ring}}))
    gateway.data("POST", "devices", {"id": f"hq/{name}", "profile": name, "password": SECRET})
    with logged_in(gateway.mqtt_port, f"hq/{name}", SECRET) as connection:
        exchange(connection, packet(0x82, b"\0\1\0" + string(f"{name}/ring") + b"\0"))
        return run(gateway, inputs.call("device.command", command="ring", target=f"hq/{name}"))
