"""Builds layouts of gateways as the manual says, with real keepalived, and measures how long each fault stops each action at `hq`.

    sudo python3 -B tests/availability/run.py target/dist/spalla [LAYOUT ...]

Needs root, keepalived, curl and iproute2. Everything runs in network namespaces of its own, without a route to any other network.
Prints a row for each layout and fault, and exits with 1 if one is not as `LAYOUTS` promises.
"""

import json
import os
import shutil
import sys
import tempfile
import time
from pathlib import Path

from device import Device
from network import PREFIX, Machine, create_switch, run, until

SITE_ADDRESS = f"{PREFIX}100"
# Longer than every bound, so that an action which stops is not taken for one that is late.
WATCH_S = 16
STOPS = None

# What happens to a building. The holder is the gateway that has the address.
FAULTS = {
    "power of the holder": lambda building: building.holder().lose_power(),
    "crash of the holder": lambda building: building.holder().crash(),
    "cable of the holder": lambda building: building.holder().pull_cable(),
    "restart of the holder": lambda building: building.holder().restart(),
    "power of a standby": lambda building: building.standby().lose_power(),
    "power of gateway 1": lambda building: building.machines[0].lose_power(),
    "power of gateway 2": lambda building: building.machines[1].lose_power(),
    "the line": lambda building: building.cut_line(),
    "promotion of gateway 2": lambda building: building.promote(),
}

# The device that asks again and again, its event, and the door that must open.
ACTIONS = {
    "card": ("hq/reader", ("presented", {"card": "4711"}), "hq/entrance"),
    "exit": ("hq/exit-reader", ("presented", {"card": "4711"}), "hq/exit"),
    "exit button": ("hq/back-door", ("exit-requested", {}), "hq/back-door"),
}

ANY_GATEWAY = {fault: 10 for fault in FAULTS if "holder" in fault or "standby" in fault}
# The site of each gateway, and for each fault the seconds for which an action may stop. A promotion comes last, because it is final.
LAYOUTS = {
    "one-gateway": (["hq"], {"power of gateway 1": STOPS}),
    "two-buildings": (["hq", "clinic"], {"power of gateway 2": 10, "the line": 10}),
    "pair": (["hq", "hq"], {"power of gateway 2": 10, "power of gateway 1": STOPS, "promotion of gateway 2": 60}),
    "pair-with-witness": (["hq", "hq", "witness"], {**ANY_GATEWAY, "the line": 10}),
    "three-in-one-building": (["hq", "hq", "hq"], ANY_GATEWAY),
}

# A door that is unlocked gets its next command after half of its pulse, so a long pulse would look like an outage.
RESOURCES = """
kind: profile
name: quick-lock
version: 1
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    events:
      exit-requested: {}
    commands:
      unlock: { class: opening, expiry_ms: 3000, bound: { device: { pulse_ms: 400 } }, ack: done }
---
{ kind: person, id: ida, name: Ida, cards: [ '4711' ] }
---
{ kind: device, id: hq/entrance, profile: quick-lock, egress: mechanical }
---
{ kind: device, id: hq/exit, profile: quick-lock, egress: mechanical }
---
{ kind: device, id: hq/back-door, profile: quick-lock, egress: mechanical }
---
{ kind: device, id: hq/reader, profile: card-reader, opens: hq/entrance }
---
{ kind: device, id: hq/exit-reader, profile: card-reader, opens: hq/exit, direction: out }
---
{ kind: access-rule, name: staff, everybody: true, doors: [ hq/entrance, hq/exit ] }
"""


class Building:
    """The site `hq` with its devices, and the other gateways of its mesh."""

    def __init__(self, folder):
        self.folder, self.authority = folder, folder / "mesh-ca"
        self.machines, self.devices = [], {}

    def set_up(self, sites):
        first = self.add_machine("hq", self.folder / "hq")
        run("spalla", "init", self.folder, "--site", f"hq={first.ip}")
        first.start()
        (self.folder / "resources.yaml").write_text(RESOURCES)
        until("the declarations are accepted", lambda: first.spalla("apply", "-f", self.folder / "resources.yaml"))
        first.spalla("mesh", "address", "hq", SITE_ADDRESS, "--ca", self.authority)
        for site in sites[1:]:
            machine = self.add_machine(site, self.folder / f"gateway-{len(self.machines) + 1}")
            token = json.loads(first.spalla("mesh", "invite", "--site", site, "--json"))["token"]
            first.spalla("mesh", "join", machine.folder, "--token", token, "--site", f"{site}={machine.ip}", "--ca", self.authority)
        events = {sender: event for sender, event, _ in ACTIONS.values()}
        for name in sorted({*events, *(door for _, _, door in ACTIONS.values())}):
            password = json.loads(first.spalla("device", "add", name, "--json"))["password"]
            self.devices[name] = Device(name, password, SITE_ADDRESS, self.authority / "devices-ca.pem", events.get(name))

    def add_machine(self, site, folder):
        self.machines.append(Machine(len(self.machines) + 1, site, folder))
        return self.machines[-1]

    def repair(self):
        for machine in self.machines:
            machine.start()
        for machine in self.machines:
            until(f"gateway {machine.node} can open doors", machine.opens_doors)
        until("all voters vote, and one gateway has the address", self.is_settled)
        # Keepalived has to notice that, too.
        time.sleep(2)
        since = time.monotonic()
        until("all actions work", lambda: all(self.openings(action, since) for action in ACTIONS))

    def is_settled(self):
        status = json.loads(self.machines[0].spalla("mesh", "status", "--json"))["data"]
        voters = 3 if len(self.machines) >= 3 else 1
        groups = [group for group in status["groups"] if group["group"] in ["mesh", "site:hq"]]
        have_voters = all(len(group["voters"]) == voters and not group["changing"] for group in groups)
        return have_voters and sum(machine.has_address(SITE_ADDRESS) for machine in self.machines) == 1

    def holder(self):
        return next(machine for machine in self.machines if machine.has_address(SITE_ADDRESS))

    def standby(self):
        return next(machine for machine in self.machines if machine.site == "hq" and not machine.has_address(SITE_ADDRESS))

    def cut_line(self):
        for machine in self.machines:
            if machine.site != "hq":
                machine.pull_cable()

    def promote(self):
        self.machines[0].lose_power()
        spare = self.machines[1]
        until("the promotion is possible", lambda: spare.spalla("mesh", "promote"))
        spare.spalla("mesh", "promote", "--confirm", "campus", "--reason", "test")

    def openings(self, action, since):
        return [at for at, command in self.devices[ACTIONS[action][2]].commands if at > since and command == "unlock"]

    def measure(self, fault):
        """For each action, the longest time without an opening, or STOPS if it has not come back."""
        began = time.monotonic()
        FAULTS[fault](self)
        time.sleep(WATCH_S)
        ended = time.monotonic()
        gaps = {}
        for action in ACTIONS:
            times = [began, *self.openings(action, began), ended]
            has_stopped = ended - times[-2] > WATCH_S / 2
            gaps[action] = STOPS if has_stopped else max(later - earlier for earlier, later in zip(times, times[1:], strict=False))
        return gaps

    def remove(self):
        for device in self.devices.values():
            device.is_stopped = True
        for machine in self.machines:
            machine.remove()


def check_layout(name, folder):
    """Returns whether all promises were kept."""
    sites, promises = LAYOUTS[name]
    building = Building(folder)
    are_kept = True
    try:
        building.set_up(sites)
        for fault, bound in promises.items():
            building.repair()
            gaps = building.measure(fault).values()
            is_kept = all(gap is STOPS if bound is STOPS else gap is not STOPS and gap <= bound for gap in gaps)
            cells = ["stops" if seconds is STOPS else f"{seconds:.1f} s" for seconds in [bound, *gaps]]
            print("|", " | ".join([name, fault, *cells]), "|" if is_kept else "| FAILED", flush=True)
            are_kept &= is_kept
    finally:
        building.remove()
    return are_kept


def main(program, names):
    folder = Path(tempfile.mkdtemp(prefix="spalla-availability-"))
    (folder / "spalla").symlink_to(Path(program).resolve())
    os.environ["PATH"] = f"{folder}:{os.environ['PATH']}:/usr/sbin"
    create_switch()
    print("|", " | ".join(["layout", "fault", "bound", *ACTIONS]), "|")
    print(f"The logs are in {folder}, which stays after a failure.", file=sys.stderr)
    results = [check_layout(name, folder / name) for name in names]
    if not all(results):
        sys.exit(1)
    shutil.rmtree(folder)


if __name__ == "__main__":
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(LAYOUTS):
        sys.exit(f"{__doc__}\nLayouts: {', '.join(LAYOUTS)}")
    if os.environ.get("AVAILABILITY_PID") != str(os.getpid()):
        # The same process goes on in a new network namespace, so that nothing touches the network of this machine.
        os.environ["AVAILABILITY_PID"] = str(os.getpid())
        os.execvp("unshare", ["unshare", "--net", sys.executable, "-B", *sys.argv])
    main(sys.argv[1], sys.argv[2:] or list(LAYOUTS))
