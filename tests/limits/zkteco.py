"""Senders that play a ZKTeco terminal or access controller."""

import json
import re
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, suppress
from datetime import datetime, timedelta, timezone
from http.client import HTTPConnection
from zoneinfo import ZoneInfo

import devices
import inputs
from senders import NAMES

from gateway import HOST, TIMEOUT_S, NotRefused, wait_for

PACKET_BYTES = 2**20


def call(gateway, path, body=""):
    with suppress(ConnectionError), closing(HTTPConnection(HOST, gateway.zkteco_port, timeout=TIMEOUT_S)) as connection:
        connection.connect()
        with suppress(ConnectionError):
            connection.request("POST", f"/iclock/{path}", body)
        response = connection.getresponse()
        return f"{response.status} {response.read().decode()}"
    return "closed"


@contextmanager
def terminal(gateway):
    with devices.device(gateway, "zkteco-terminal", parameters={"serial": "T1", "source": HOST}) as name:
        # The gateway listens once it misses the terminal.
        devices.problem(gateway, name)
        yield name


def entry(minutes_ahead):
    time = datetime.now(timezone.utc) + timedelta(minutes=minutes_ahead)
    return f"7\t{time.astimezone(ZoneInfo(inputs.DEFAULTS['site']['time_zone'])):%Y-%m-%d %H:%M:%S}\t0"


def log(gateway, text):
    def problem():
        if any(event["name"] == "admitted" for event in gateway.data("GET", f"devices/{name}/events")):
            raise NotRefused("the entry is recorded")
        code = gateway.data("GET", f"devices/{name}")["telemetry"].get("problem", {}).get("code")
        return code != "no-call" and code

    with terminal(gateway) as name:
        answer = call(gateway, "cdata?SN=T1&table=ATTLOG", text)
        return wait_for(problem) if answer == "200 OK: 1" else answer


def requests(gateway, count):
    """Returns the answer to the last one, while the gateway waits for the bodies of the others."""
    with terminal(gateway), ExitStack() as stack:
        for _ in range(count - 1):
            connection = stack.enter_context(socket.create_connection((HOST, gateway.zkteco_port), TIMEOUT_S))
            connection.sendall(b"POST /iclock/ping?SN=T1 HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n")
            connection.recv(512)
        answer = call(gateway, "ping?SN=T1")
    if answer == "200 OK":
        raise NotRefused(answer)
    return answer


def rows(gateway, length):
    """Answers the check of a controller's connection with rows of this length."""
    name = next(NAMES)
    serial, starts = name.replace("-", ""), range(0, length, PACKET_BYTES)
    connection = inputs.resource("connection", name=name, connector="zkteco", parameters={"source": HOST, "serial": serial})
    with gateway.declared(connection), ThreadPoolExecutor() as pool:
        wait_for(lambda: call(gateway, f"ping?SN={serial}") == "200 OK")
        check = pool.submit(gateway.data, "POST", f"connections/{name}/check")
        command = wait_for(lambda: re.search(r"C:(\d+):", call(gateway, f"getrequest?SN={serial}")))[1]
        for index, start in enumerate(starts, 1):
            packet = "LockCount=1\n".ljust(PACKET_BYTES)[: length - start]
            call(gateway, f"querydata?SN={serial}&cmdid={command}&packcnt={len(starts)}&packidx={index}", packet)
        call(gateway, f"devicecmd?SN={serial}", f"ID={command}&Return=0")
        (result,) = check.result()
    if result["ok"]:
        raise NotRefused(result)
    return json.dumps(result)
