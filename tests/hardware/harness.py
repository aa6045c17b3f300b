"""Real gateways and the processes of counterparts, for the tests and the benchmark of this folder."""

import json
import os
import random
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

SCRIPTS = Path(__file__).parent / "counterparts"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def until(condition, what, seconds=40):
    """Returns the first true result."""
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {seconds} s in vain: {what}")
        time.sleep(0.1)
    return result


def free_port(count=1):
    """The first of up to 9 ports below the ephemeral range. A bound UDP socket keeps other tests from choosing them too."""
    for first in random.sample(range(22_000, 23_000, 10), 100):
        claim = socket.socket(type=socket.SOCK_DGRAM)
        try:
            claim.bind(("127.0.0.1", first + 9))
            for port in range(first, first + count):
                socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            claim.close()
            continue
        claim.detach()
        return first
    raise AssertionError("no free port")


def device(name, profile, parameters, **keys):
    parameters = {key: str(value) for key, value in parameters.items()}
    return {"kind": "device", "id": f"hq/{name}", "profile": profile, "parameters": parameters, **keys}


class Child:
    """A counterpart. `lines` has what it has printed, JSON decoded."""

    def __init__(self, argv):
        self.lines = []
        self.process = subprocess.Popen(list(map(str, argv)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        with self.process.stdout as output:
            for line in output:
                self.lines.append(json.loads(line) if line.startswith("{") else {"text": line.strip()})

    def having(self, **wanted):
        return [line for line in self.lines if wanted.items() <= line.items()]

    def do(self, order):
        """Returns the line with which the counterpart confirms it."""
        count = len(self.having(done=order))
        print(order, file=self.process.stdin, flush=True)
        return until(lambda: self.having(done=order)[count:], order)[0]

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()


class Gateway:
    def __init__(self, folder):
        self.folder, self.config, self.log, self.sia_port = folder, folder / "spalla.toml", folder / "log", free_port()
        self.zkteco_port = free_port()
        listeners = f'sia = "127.0.0.1:{self.sia_port}"\nzkteco = "127.0.0.1:{self.zkteco_port}"\n'
        text = re.sub(r"(?m)^(sia|zkteco) = .*\n", "", self.config.read_text()).replace("\n[devices]\n", f"\n[devices]\n{listeners}")
        self.config.write_text(text + "\n[http_calls]\nallow_local = true\n")
        self.url = "http://" + re.search(r'^\[api\].*?^listen = "(.*?)"', text, re.M | re.S)[1]
        self.mqtt_port = int(re.search(r'^\[devices\].*?^listen = ".*?:(\d+)"', text, re.M | re.S)[1])
        self.node = int(re.search(r"^node = (\d+)", text, re.M)[1])
        self.launch()

    def launch(self):
        with self.log.open("a") as log:
            environment = {**os.environ, "SPALLA_LOG": "warn,spalla_node=debug,spalla_drivers=trace"}
            self.process = subprocess.Popen([os.environ["SPALLA"], "run", "-c", self.config], stdout=log, stderr=log, env=environment)

    def stop(self):
        self.process.kill()
        self.process.wait()

    def is_ready(self):
        assert self.process.poll() is None, self.log.read_text()
        try:
            HTTP.open(f"{self.url}/readyz", timeout=10).close()
        except OSError:
            return False
        return "spalla/alarm" in json.dumps(self.api("GET", "/flows"))

    def api(self, method, path, body=None):
        headers = {"Authorization": f"Bearer {(self.folder / 'api.token').read_text().strip()}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{self.url}/api/v1{path}", None if body is None else json.dumps(body).encode(), headers)
        request.method = method
        try:
            with HTTP.open(request, timeout=30) as response:
                return json.load(response)["data"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{method} {path}: {error.code} {error.read().decode()}") from None

    def cli(self, *arguments, stdin=""):
        environment = {**os.environ, "SPALLA_CONFIG": str(self.config)}
        result = subprocess.run([os.environ["SPALLA"], *arguments], input=stdin, capture_output=True, text=True, env=environment)
        assert result.returncode == 0, result.stdout + result.stderr
        return result.stdout

    def apply(self, *documents):
        """Each is YAML or a dictionary."""
        return self.cli("apply", "-f", "-", stdin="\n---\n".join(one if isinstance(one, str) else json.dumps(one) for one in documents))

    def await_mirror(self):
        """The building gets its copy of what was applied a moment later."""

        def is_mirrored():
            groups = {one["group"]: one for one in self.api("GET", "/status")["groups"]}
            return (groups.get("site:hq", {}).get("mirrored_index") or 0) >= groups["mesh"]["declared_index"]

        until(is_mirrored, "the building has all declarations")

    def device(self, name):
        return self.api("GET", f"/devices/hq/{name}")

    def await_status(self, wanted, *names):
        """`wanted`: `online`, or the code of the problem that keeps them offline."""

        def has_status(name):
            found = self.device(name)
            view = found["telemetry"] or {}
            if wanted == "online":
                return found["online"] and found["attached"]["session"] == view.get("session")
            return not found["online"] and view.get("problem", {}).get("code") == wanted

        until(lambda: all(map(has_status, names)), f"{names}: {wanted}")

    def readings(self, name):
        properties = (self.device(name)["telemetry"] or {}).get("properties", {})
        return {key: reading["value"] for key, reading in properties.items() if reading["quality"] == "live"}

    def await_reading(self, name, key, value):
        until(lambda: self.readings(name).get(key) == value, f"{key} of {name} is {value}")

    def audit(self, query, group="site:hq"):
        return self.api("GET", f"/audit?group={group}&limit=1000&{query}")

    def await_result(self, door, *results):
        """Of a command."""
        until(lambda: any(one["result"] in results for one in self.api("GET", f"/devices/hq/{door}/events")), f"{door}: {results}")

    def alarms(self, name):
        """How often each open alarm was raised."""
        return {alarm["alarm"]: alarm["repeats"] + 1 for alarm in self.api("GET", f"/sites/hq/alarms?device=hq/{name}")}

    def files_with(self, *secrets):
        files = [self.log, *(path for path in (self.folder / "data").rglob("*") if path.is_file())]
        return [path.name for path in files if any(secret in path.read_bytes() for secret in secrets)]


class Case(unittest.TestCase):
    """The tests of a class share one mesh. `gateway` is its first one."""

    sites = ["hq"]

    @classmethod
    def setUpClass(cls):
        temporary = tempfile.TemporaryDirectory(prefix="spalla-hardware-")
        cls.addClassCleanup(temporary.cleanup)
        cls.folder, cls.gateways, first = Path(temporary.name), [], free_port(9)
        options = [f"--site={site}" for site in cls.sites] + [f"--ports={first},{first + 3},{first + 6}"]
        subprocess.run([os.environ["SPALLA"], "init", cls.folder / "mesh", *options], check=True, stdout=subprocess.DEVNULL)
        for config in sorted(cls.folder.glob("mesh/*/spalla.toml")):
            cls.gateways.append(Gateway(config.parent))
            cls.addClassCleanup(cls.gateways[-1].stop)
        cls.gateway = cls.gateways[0]
        until(lambda: all(gateway.is_ready() for gateway in cls.gateways), "the gateways are ready", 90)

    def run(self, result):
        before = len(result.failures + result.errors)
        super().run(result)
        if len(result.failures + result.errors) > before:
            print(*self.gateway.log.read_text().splitlines()[-12:], sep="\n", file=sys.stderr)

    def start(self, argv):
        child = Child(argv)
        self.addCleanup(child.stop)
        return child

    def counterpart(self, script, *arguments):
        """Starts a script whose first line has its `port`. It lives as long as the gateway, which keeps using that port."""
        child = Child([sys.executable if script.endswith(".py") else "node", SCRIPTS / script, *arguments])
        self.addClassCleanup(child.stop)
        child.port = until(lambda: child.lines, f"{script} starts")[0]["port"]
        return child
