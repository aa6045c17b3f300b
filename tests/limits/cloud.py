"""A control plane with one mesh, and its senders."""

import json
from contextlib import contextmanager, suppress

import devices
import mqtt
import senders

from gateway import HOST, Gateway, NotRefused, Server, encode, free_ports, wait_for


class ControlPlane(Server):
    """Its usage includes that of the gateway."""

    def __init__(self, gateway):
        self.gateway, (api_port, self.mqtt_port) = gateway, free_ports(2)
        run = ["cloud", "run", "--data", "cloud", "--listen", f"{HOST}:{api_port}", "--mqtt", f"{HOST}:{self.mqtt_port}"]
        super().__init__(gateway.program, gateway.root, api_port, run)

    def is_ready(self):
        with suppress(OSError):
            return self.request("GET", "login")[0] == 200
        return False

    def start_measuring(self):
        super().start_measuring()
        self.gateway.start_measuring()

    def usage(self):
        return tuple(map(sum, zip(super().usage(), self.gateway.usage(), strict=True)))

    def new_code(self):
        return self.data("POST", "codes", {})["code"]


@contextmanager
def with_mesh(program, root):
    with Gateway(program, root) as gateway, ControlPlane(gateway) as plane:
        password = json.loads(plane.output("cloud", "operator", "olga", "--data", "cloud", "--json"))["password"]
        plane.start()
        plane.token = plane.data("POST", "login", {"person": "olga", "password": password})["token"]
        gateway.output("cloud", "claim", plane.new_code())
        gateway.start()
        gateway.output("token", "create", "cloud", "--allow", "view", "--allow", "open", "--hours", "1")
        plane.building = wait_for(lambda: plane.data("GET", "buildings"))[0]
        yield plane


def post(path):
    return lambda plane, body: senders.post(path)(plane, {"organisation": plane.building["organisation"], **body})


def labels(plane, names):
    return senders.http("PUT", f"buildings/{plane.building['id']}/labels")(plane, {"labels": names})


def remote_still(plane, picture):
    api = "/meshes/{organisation}/{mesh}/api/v1".format(**plane.building)
    wait_for(lambda: plane.request("GET", f"{api}/devices")[0] == 200)
    with devices.camera(plane.gateway, picture) as path:
        return senders.get(plane, f"{api}/{path}")


def message(plane, length):
    """Reports the state of a gateway of a new mesh. A message that cannot be decoded is acknowledged, and named in the log."""
    mesh = next(senders.NAMES)
    login = plane.data("POST", "claim", {"code": plane.new_code().rpartition("/")[2], "organisation": "other", "mesh": mesh})
    topic, state = f"spalla/v1/other/{mesh}/node/1/state", encode({"online": True, "at": 1, "role": "leader"}).ljust(length)
    content_type = b"\3" + mqtt.string("application/json")
    with mqtt.logged_in(plane.mqtt_port, login["username"], login["password"]) as connection:
        answer = mqtt.exchange(connection, mqtt.packet(0x32, mqtt.string(topic) + bytes([0, 1, len(content_type)]) + content_type + state))
    logged = [line for line in plane.log.read_text().splitlines() if topic in line]
    if answer == "PUBACK 0x00" and not logged:
        raise NotRefused(answer)
    return f"{answer} {logged}"
