"""A gateway on free loopback ports, its command line, and what both use of CPU time and memory."""

import json
import os
import re
import resource
import socket
import subprocess
import time
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import quote

HOST = "127.0.0.1"
SECRET = "a-secret-for-the-check-of-limits"
TIMEOUT_S = 120
# Protects the machine from a case whose memory has no bound.
DATA_BYTES_MAX = 3 << 30


class NotRefused(Exception):
    """The input was accepted, or the program crashed."""


def encode(body):
    if isinstance(body, bytes):
        return body
    return (body if isinstance(body, str) else json.dumps(body)).encode()


def wait_for(read, pause_s=0.1):
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := read()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"no result within {TIMEOUT_S} s")
        time.sleep(pause_s)
    return result


def free_ports(count):
    with ExitStack() as stack:
        return [stack.enter_context(socket.create_server((HOST, 0))).getsockname()[1] for _ in range(count)]


def memory_mib(process, field):
    found = re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text())
    return int(found[1]) // 1024 if found else 0


class Server:
    """A process of the program with an HTTP API. `options` precede each command, and `run` is the one that serves."""

    def __init__(self, program, root, api_port, run, options=()):
        self.program, self.root, self.api_port, self.run, self.options = program, root, api_port, run, options
        self.process, self.command_mib, self.token, self.log = None, 0, "", root / f"{api_port}.log"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def spawn(self, arguments, log):
        with log.open("w") as output:
            words = [self.program, *self.options, *arguments]
            process = subprocess.Popen(words, cwd=self.root, env={"HOME": self.root}, stdout=output, stderr=output)
        resource.prlimit(process.pid, resource.RLIMIT_DATA, (DATA_BYTES_MAX, DATA_BYTES_MAX))
        return process

    def start(self):
        self.process = self.spawn(self.run, self.log)
        wait_for(lambda: self.process.poll() is not None or self.is_ready())
        if self.process.returncode is not None:
            raise RuntimeError(self.log.read_text())
        self.idle_mib = memory_mib(self.process, "RssAnon")

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def is_ready(self):
        with suppress(OSError):
            return self.request("GET", "/readyz")[0] == 200
        return False

    def command(self, *arguments):
        log = self.root / "command.log"
        process = self.spawn(arguments, log)

        def has_ended():
            # Sampled, because `ru_maxrss` of a child includes the memory of this script.
            self.command_mib = max(self.command_mib, memory_mib(process, "VmHWM"))
            return process.poll() is not None

        try:
            wait_for(has_ended, pause_s=0.005)
        finally:
            process.kill()
        return process.wait(), log.read_text()

    def output(self, *arguments):
        """Runs a command that must succeed."""
        code, output = self.command(*arguments)
        if code != 0:
            raise RuntimeError(output)
        return output

    def request(self, method, path, body=b"", headers=None):
        """A path without a leading slash is one of the API."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json", **(headers or {})}
        with closing(HTTPConnection(HOST, self.api_port, timeout=TIMEOUT_S)) as connection:
            connection.connect()
            # The gateway may answer and close before it has read the body.
            with suppress(BrokenPipeError, ConnectionResetError):
                connection.request(method, path if path[0] == "/" else f"/api/v1/{path}", encode(body), headers)
            response = connection.getresponse()
            return response.status, response.read().decode(errors="replace")

    def data(self, method, path, body=b""):
        """Makes a request that must succeed."""
        status, text = self.request(method, path, body)
        if status >= 300:
            raise OSError(f"{method} {path}: {text}")
        return json.loads(text)["data"]

    def cpu_seconds(self):
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK") + commands.ru_utime + commands.ru_stime

    def start_measuring(self):
        # Resets the peak to the current size.
        Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")
        self.seconds_before, self.mib_before, self.command_mib = self.cpu_seconds(), memory_mib(self.process, "VmHWM"), 0

    def usage(self):
        """CPU seconds and growth of peak memory since `start_measuring`, of the server and the command together."""
        return self.cpu_seconds() - self.seconds_before, max(0, memory_mib(self.process, "VmHWM") - self.mib_before) + self.command_mib

    def retained_mib(self):
        return memory_mib(self.process, "RssAnon") - self.idle_mib


class Gateway(Server):
    def __init__(self, program, root):
        *ports, self.sia_port, self.zkteco_port = free_ports(6)
        self.mqtt_port, _, api_port, _ = ports
        self.folder = root / "mesh/hq"
        config = self.folder / "spalla.toml"
        super().__init__(program, root, api_port, ["run"], ["--config", config])
        self.output("init", "mesh", "--site", "hq", "--ports", ",".join(map(str, ports)))
        devices = f'\n[devices]\nsia = "{HOST}:{self.sia_port}"\nzkteco = "{HOST}:{self.zkteco_port}"\n'
        text = re.sub(r"(?m)^(sia|zkteco) = .*\n", "", config.read_text()).replace("\n[devices]\n", devices)
        config.write_text(text + "\n[http_calls]\nallow_local = true\n")
        for name in ("secrets", "workbooks"):
            (self.folder / name).mkdir(exist_ok=True)
        self.write_secret("hook", SECRET)
        self.token = (self.folder / "api.token").read_text().strip()

    def write_secret(self, name, content):
        (self.folder / "secrets" / name).touch(0o600)
        (self.folder / "secrets" / name).write_bytes(encode(content))

    def declare(self, *documents):
        self.data("POST", "apply", b"\n---\n".join(map(encode, documents)))
        wait_for(self.is_mirrored, pause_s=0.02)

    def is_mirrored(self):
        """Whether the group of the site has all declarations."""
        groups = {group["group"]: group for group in self.data("GET", "status")["groups"]}
        return (groups.get("site:hq", {}).get("mirrored_index") or 0) >= groups["mesh"]["declared_index"]

    @contextmanager
    def declared(self, *documents):
        """Deletes them afterwards, so that the gateway stops calling their mocks."""
        self.declare(*documents)
        try:
            yield
        finally:
            for document in reversed(documents):
                self.data("DELETE", f"resources/{document['kind']}/{quote(document.get('id') or document['name'], safe='')}")
