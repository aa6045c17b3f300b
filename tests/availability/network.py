"""Machines in network namespaces, on one switch. The calling process must have namespaces of its own; the devices live in them."""

import json
import os
import re
import signal
import ssl
import struct
import subprocess
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

PREFIX = "10.77.0."
OWN_IP = f"{PREFIX}200"
API_PORT = 8080
ROOT = Path(__file__).resolve().parents[2]
NEW_LEADER = re.compile(r"leadership changed.*group=site:hq .*is_self=true")
Result = TypeVar("Result")


def run(*command: object) -> str:
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(done.args)}: {done.stderr.strip()}")
    return done.stdout


def until(what: str, condition: Callable[[], Result], seconds: float = 120) -> Result:
    """Returns the first true result. A command or a request that fails counts as false."""
    deadline = time.monotonic() + seconds
    failure = None
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except RuntimeError as error:
            failure = error
        time.sleep(0.2)
    raise RuntimeError(f"not within {seconds} s: {what}; last error: {failure}")


class Api:
    def __init__(self, base: str, authority: Path, token: str = "") -> None:
        self.base = base
        self.token = token
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=authority))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)

    def read(self, path: str, body: object = None, timeout_s: float = 10) -> str:
        headers = {"Content-Type": "application/json"}
        if self.token:
            headers |= {"Authorization": f"Bearer {self.token}"} if path.startswith("/api/") else {"Cookie": f"spalla_session={self.token}"}
        request = urllib.request.Request(self.base + path, None if body is None else json.dumps(body).encode(), headers)
        try:
            with self.opener.open(request, timeout=timeout_s) as response:
                return response.read().decode()
        except urllib.error.HTTPError as error:
            raise RuntimeError(f"{request.full_url}: {error.read().decode()}") from error
        except OSError as error:
            raise RuntimeError(f"{request.full_url}: {error}") from error

    def call(self, path: str, body: object = None, timeout_s: float = 10) -> Any:
        return json.loads(self.read(f"/api/v1{path}", body, timeout_s))["data"]


def create_switch() -> None:
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "name", "switch", "type", "bridge")
    run("ip", "address", "add", f"{OWN_IP}/24", "dev", "switch")
    run("ip", "link", "set", "switch", "up")


def build_fault_library(folder: Path) -> None:
    run("cc", "-O1", "-shared", "-fPIC", "-o", folder / "machine.so", ROOT / "tests/src/chaos/machine.c", "-ldl")


class Machine:
    def __init__(self, number: int, folder: Path) -> None:
        self.ip = f"{PREFIX}{number}"
        self.cable = f"port{number}"
        self.folder = folder
        self.namespace = subprocess.Popen(["unshare", "--net", "sleep", "infinity"])
        until("the namespace exists", lambda: os.readlink(f"/proc/{self.namespace.pid}/ns/net") != os.readlink("/proc/self/ns/net"))
        run("ip", "link", "add", "name", self.cable, "type", "veth", "peer", "name", "eth0", "netns", self.namespace.pid)
        run("ip", "link", "set", self.cable, "master", "switch", "up")
        self.run("ip", "address", "add", f"{self.ip}/24", "dev", "eth0")
        for interface in ["lo", "eth0"]:
            self.run("ip", "link", "set", interface, "up")

    def inside(self, *command: object) -> list[str]:
        return ["nsenter", f"--target={self.namespace.pid}", "--net", *map(str, command)]

    def run(self, *command: object) -> str:
        return run(*self.inside(*command))

    def launch(self, log: str, *command: object) -> subprocess.Popen[str]:
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        process = subprocess.Popen(self.inside(*command), start_new_session=True, **output)
        threading.Thread(target=self.copy_log, args=(process, log), daemon=True).start()
        return process

    def copy_log(self, process: subprocess.Popen[str], log: str) -> None:
        """Each line gets the time of this process, because the clock of a gateway may be wrong."""
        with (self.folder / log).open("a", buffering=1) as output:
            for line in process.stdout:
                self.note_log_line(line)
                output.write(f"{time.monotonic():.3f} {line}")

    def note_log_line(self, line: str) -> None:
        pass

    def plug_cable(self) -> None:
        run("ip", "link", "set", self.cable, "up")

    def pull_cable(self) -> None:
        run("ip", "link", "set", self.cable, "down")


class Gateway(Machine):
    """Runs a gateway and keepalived as the services of the Debian package do."""

    def __init__(self, node: int, site: str, folder: Path) -> None:
        super().__init__(node, folder)
        self.node = node
        self.site = site
        self.config = folder / "spalla.toml"
        self.process: subprocess.Popen[str] | None = None
        self.keepalived: subprocess.Popen[str] | None = None
        # When it became the leader of the group of `hq`.
        self.elections: list[float] = []

    def install(self, settings: str) -> None:
        """Completes the folder that `spalla init` or `spalla mesh join` has created. The pages use the certificate for devices."""
        pages = f'listen = "0.0.0.0:{API_PORT}"\ntls = {{ certificate = "tls/devices.pem", key = "tls/devices.key" }}'
        self.config.write_text(self.config.read_text().replace(f'listen = "127.0.0.1:{API_PORT}"', pages) + settings)
        token = (self.folder / "api.token").read_text().strip()
        self.api = Api(f"https://{self.ip}:{API_PORT}", self.folder / "tls/devices-ca.pem", token)
        # A disk of its own, which is small enough to fill.
        (self.folder / "data").mkdir(exist_ok=True)
        run("mount", "-t", "tmpfs", "-o", "size=200m,mode=700", "disk", self.folder / "data")
        (self.folder / "faults").touch()
        self.set_faults()

    def spalla(self, *arguments: object) -> str:
        return self.run("spalla", "--config", self.config, *arguments)

    def note_log_line(self, line: str) -> None:
        if NEW_LEADER.search(line):
            self.elections.append(time.monotonic())

    def start(self) -> None:
        """Ends every fault, and starts what does not run."""
        self.plug_cable()
        self.set_faults()
        (self.folder / "data/filler").unlink(missing_ok=True)
        if not is_running(self.process):
            faults = [f"LD_PRELOAD={self.folder.parent / 'machine.so'}", f"CHAOS_MACHINE={self.folder / 'faults'}"]
            self.process = self.launch("gateway.log", "env", *faults, "spalla", "run", "--config", self.config)
        if not is_running(self.keepalived) and "\n[site_address]\n" in self.config.read_text():
            for file in self.folder.glob("*.pid"):
                file.unlink()
            script = ROOT / "gateway/packaging/spalla-address"
            self.keepalived = self.launch("keepalived.log", "nice", "--adjustment=-10", script, self.config, self.folder)

    def start_and_check_doors(self) -> str:
        """A gateway may still have been stopping because of a fault. Systemd then starts it again."""
        self.start()
        return self.api.read("/readyz/doors")

    def has_address(self, ip: str) -> bool:
        return f" {ip}/" in self.run("ip", "-4", "address")

    def set_faults(self, clock_offset_s: int = 0, is_disk_defective: bool = False) -> None:
        """The file is the `struct machine` of machine.c."""
        with (self.folder / "faults").open("r+b") as file:
            file.write(struct.pack("qIIQQ", clock_offset_s * 1000, 0, is_disk_defective, 0, 0))

    def fill_disk(self) -> None:
        """As another program would."""
        with (self.folder / "data/filler").open("wb", buffering=0) as filler:
            try:
                while True:
                    filler.write(bytes(1 << 20))
            except OSError:
                return

    def crash(self) -> None:
        end(self.process, signal.SIGKILL)

    def stop_keepalived(self) -> None:
        end(self.keepalived, signal.SIGTERM)

    def lose_power(self) -> None:
        # First, so that nobody learns of it from a closed connection.
        self.pull_cable()
        end(self.process, signal.SIGKILL)
        end(self.keepalived, signal.SIGKILL)
        self.run("ip", "-4", "address", "flush", "dev", "eth0")
        self.run("ip", "address", "add", f"{self.ip}/24", "dev", "eth0")

    def restart(self) -> None:
        """As after an upgrade."""
        end(self.process, signal.SIGTERM)
        self.start()


def is_running(process: subprocess.Popen[str] | None) -> bool:
    return process is not None and process.poll() is None


def end(process: subprocess.Popen[str] | None, how: signal.Signals) -> None:
    if is_running(process):
        os.killpg(process.pid, how)
        process.wait()
