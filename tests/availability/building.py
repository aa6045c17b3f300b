"""The site `hq` with its devices and people, the other gateways of its mesh, and their control plane; set up as the manual says."""

import json
import re
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path

from device import Device
from network import API_PORT, OWN_IP, PREFIX, Api, Gateway, Machine, run, until
from outside import HEARTBEAT_URL, SMTP_PORT, HeartbeatMonitor, Mailbox

SITE_ADDRESS = f"{PREFIX}100"
RESOURCES = Path(__file__).with_name("resources.yaml")
CARD = {"card": "4711"}
# The device that asks again and again, its event, the device that must get a command, and that command.
REPEATED = {
    "card": ("hq/reader", "presented", "hq/entrance", "unlock"),
    "pass": ("hq/qr-reader", "presented", "hq/lobby", "unlock"),
    "exit": ("hq/exit-reader", "presented", "hq/exit", "unlock"),
    "exit button": ("hq/back-door", "exit-requested", "hq/back-door", "unlock"),
    "sensor's flow": ("hq/leak", "wet", "hq/leak", "beep"),
}
LOCKDOWN = {"site": "hq", "area": "vault", "reason": "test"}
# The gateways look for problems this often.
PROBLEM_CHECK_S = 5


class Building:
    def __init__(self, folder: Path, sites: list[str], interval_s: float) -> None:
        self.folder = folder
        self.authority = folder / "mesh-ca"
        self.mailbox = Mailbox()
        self.monitor = HeartbeatMonitor()
        self.gateways: list[Gateway] = []
        self.has_spare = sites.count("hq") > 1
        self.address = SITE_ADDRESS if self.has_spare else f"{PREFIX}{sites.index('hq') + 1}"
        for site in sites:
            self.add_gateway(site, f'\n[notify]\nheartbeat = "{HEARTBEAT_URL}"\n' if len(sites) == 1 else "")
        self.declare()
        self.connect_cloud()
        self.connect_devices(interval_s)

    def add_gateway(self, site: str, settings: str) -> None:
        node = len(self.gateways) + 1
        gateway = Gateway(node, site, self.folder / (site if node == 1 else f"gateway-{node}"))
        if node == 1:
            run("spalla", "init", self.folder, "--site", f"{site}={gateway.ip}")
        else:
            first = self.gateways[0]
            token = json.loads(until("an invitation", lambda: first.spalla("mesh", "invite", "--site", site, "--json")))["token"]
            first.spalla("mesh", "join", gateway.folder, "--token", token, "--site", f"{site}={gateway.ip}", "--ca", self.authority)
        self.gateways.append(gateway)
        gateway.install(settings)
        gateway.start()
        until(f"gateway {node} can open doors", lambda: gateway.api.read("/readyz/doors"))
        if node == 1 and self.has_spare:
            until("the site has its address", lambda: gateway.spalla("mesh", "address", "hq", SITE_ADDRESS, "--ca", self.authority))

    def declare(self) -> None:
        first = self.gateways[0]
        until("the declarations are accepted", lambda: first.spalla("apply", "-f", RESOURCES))
        mail = ["--host", OWN_IP, "--port", SMTP_PORT, "--encryption", "none", "--sender", "spalla@example.com"]
        until("the mesh has a mail server", lambda: first.spalla("mail", "set", *mail))
        release = ["spalla/fire-release", "--site", "hq", "--on", "--set", "approvals=1"]
        until("the fire release is on", lambda: first.spalla("flow", "settings", *release))

    def connect_cloud(self) -> None:
        self.cloud = Machine(50, self.folder / "cloud")
        # That command is the shortest way to a certificate.
        run("spalla", "init", self.cloud.folder, "--site", f"plane={self.cloud.ip}")
        tls = self.cloud.folder / "plane/tls"
        store = ["--data", self.cloud.folder / "store"]
        listeners = ["--listen", f"{self.cloud.ip}:7480", "--mqtt", f"{self.cloud.ip}:7483"]
        files = ["--certificate", tls / "devices.pem", "--key", tls / "devices.key", "--ca", tls / "devices-ca.pem"]
        self.cloud.launch("cloud.log", "spalla", "cloud", "run", *store, *listeners, *files)
        api = Api(f"https://{self.cloud.ip}:7480", tls / "devices-ca.pem")
        until("the control plane runs", lambda: api.call("/login"))
        password = json.loads(run("spalla", "cloud", "operator", "olga", *store, "--json"))["password"]
        api.token = api.call("/login", {"person": "olga", "password": password}, timeout_s=60)["token"]
        self.gateways[0].spalla("cloud", "claim", api.call("/codes", {})["code"], "--api-ca", tls / "devices-ca.pem")
        for gateway in self.gateways:
            gateway.restart()
        until("the control plane knows the building", lambda: "hq" in json.dumps(api.call("/buildings")))

    def connect_devices(self, interval_s: float) -> None:
        data = {"hq/reader": CARD, "hq/exit-reader": CARD, "hq/qr-reader": {"token": self.issue_pass()}}
        events = {sender: (event, data.get(sender, {})) for sender, event, _, _ in REPEATED.values()}
        names = {"hq/panel", "hq/vault", *events, *(target for _, _, target, _ in REPEATED.values())}
        self.devices = {}
        for name in sorted(names):
            password = until(f"a login for {name}", lambda name=name: self.gateways[0].api.call("/devices", {"id": name}))["password"]
            self.devices[name] = Device(name, password, self.address, self.folder, events.get(name), interval_s)

    def issue_pass(self) -> str:
        api = self.gateways[0].api
        end = (datetime.now(timezone.utc) + timedelta(days=2)).strftime("%Y-%m-%dT%H:%M:%SZ")
        request = {"flow": "availability/pass", "input": {"until": end}, "key": "pass"}
        instance = f"/instances/{until('the flow starts', lambda: api.call('/instances', request))['instance']}"
        until("the pass is granted", lambda: "granted" in (api.call(instance)["context"] or {}))
        return json.loads(self.gateways[0].spalla("credential", "token", api.call(instance)["context"]["credential"], "--json"))["token"]

    def log_in(self, person: str) -> Api:
        """A session at the address of the building."""
        api = Api(f"https://{self.address}:{API_PORT}", self.authority / "devices-ca.pem")

        def start_session() -> str:
            code = self.holder().api.call(f"/people/{person}/login-code", {})["code"]
            return api.call("/login", {"code": code})["token"]

        api.token = until(f"{person} logs in", start_session)
        return api

    def holder(self) -> Gateway:
        def find() -> Gateway | None:
            holders = [gateway for gateway in self.gateways if gateway.has_address(self.address)]
            return holders[0] if len(holders) == 1 else None

        return until("exactly one gateway has the address", find)

    def standby(self) -> Gateway:
        return next(gateway for gateway in self.gateways if gateway.site == "hq" and not gateway.has_address(self.address))

    def elsewhere(self) -> list[Gateway]:
        return [gateway for gateway in self.gateways if gateway.site != "hq"]

    def successes(self, action: str, since: float) -> list[float]:
        _, _, target, command = REPEATED[action]
        return self.devices[target].received(command, since)

    def repair(self) -> None:
        """Ends all faults and emergencies, and waits until no trace of them could shorten or lengthen the next measurement."""
        self.cloud.plug_cable()
        for gateway in self.gateways:
            gateway.start()
        for gateway in self.gateways:
            until(f"gateway {gateway.node} can open doors", gateway.start_and_check_doors)
        until("all voters vote", self.has_voters)
        self.guard = self.log_in("gus")
        until("no emergency is left", self.end_emergencies)
        until("no serious problem is left", self.has_no_problem)
        time.sleep(PROBLEM_CHECK_S + 1)
        since = time.monotonic()
        until("all actions work", lambda: all(self.successes(action, since) for action in REPEATED))

    def has_voters(self) -> bool:
        voters = {"mesh": 3 if len(self.gateways) >= 3 else 1, "site:hq": 3 if len(self.gateways) >= 3 and self.has_spare else 1}
        groups = [group for group in self.holder().api.call("/mesh/status")["groups"] if group["group"] in voters]
        return all(len(group["voters"]) == voters[group["group"]] and not group["changing"] for group in groups)

    def has_no_problem(self) -> bool:
        serious = [problem["kind"] for problem in self.holder().api.call("/problems") if problem["severity"] == "serious"]
        if serious:
            raise RuntimeError(", ".join(serious))
        return True

    def end_emergencies(self) -> bool:
        has_alarm = self.devices["hq/panel"].alarm is not None
        modes = self.guard.call("/door-modes/hq")["modes"]
        if modes["lockdowns"]:
            self.guard.call("/instances?site=hq", {"form": "end-lockdown", "input": LOCKDOWN})
        if modes["releases"]:
            for item in self.guard.call("/work-items?site=hq&limit=1000"):
                if item.get("choices") == ["all-clear"]:
                    self.guard.call(f"/work-items/{item['id']}/complete", {"choice": "all-clear"})
        return not (has_alarm or modes["lockdowns"] or modes["releases"])

    def check_add_a_door(self) -> None:
        for gateway in self.gateways:
            if gateway.site == "hq":
                page = until("the page of a door", lambda gateway=gateway: gateway.api.read("/doors/hq/side-door/connect"))
                if set(re.findall(rf"{re.escape(PREFIX)}\d+", page)) != {SITE_ADDRESS} or "MqttKeepAlive 5" not in page:
                    raise RuntimeError(f"Add a door at gateway {gateway.node} lacks the address or the keep-alive: {page}")

    def check_that_status_needs_keepalived(self) -> None:
        def lacks_address() -> bool:
            return "no address moves" in self.gateways[0].spalla("status")

        until("the status says that the address moves", lambda: not lacks_address())
        standby = next(gateway for gateway in self.gateways if gateway.site == "hq" and not gateway.has_address(SITE_ADDRESS))
        standby.stop_keepalived()
        until("the status misses the keepalived of the standby", lacks_address)
        problem = f"Gateway {standby.node} cannot take over the address"
        until("the list of problems names the standby", lambda: problem in self.gateways[0].spalla("status"))
        standby.start()

    def check_links_in_mails(self) -> None:
        links = {link for mail in self.mailbox.mails for link in re.findall(r"https?://[^/\s]+", mail.text)}
        # A gateway of another site links to its own pages.
        hosts = [SITE_ADDRESS, *(gateway.ip for gateway in self.elsewhere())]
        if not links or not links <= {f"https://{host}:{API_PORT}" for host in hosts}:
            raise RuntimeError(f"the links in mails lead to {links}")
