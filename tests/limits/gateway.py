"""A gateway on free loopback ports, its command line, and what both use of CPU time and memory."""

import json
import os
import re
import resource
import socket
import subprocess
import time
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection
from pathlib import Path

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


class Gateway:
    def __init__(self, program, root):
        self.program, self.root, self.folder = program, root, root / "mesh/hq"
        self.process, self.command_mib = None, 0
        self.mqtt_port, _, self.api_port, _ = ports = free_ports(4)
        code, output = self.command("init", "mesh", "--site", "hq", "--ports", ",".join(map(str, ports)))
        if code != 0:
            raise RuntimeError(output)
        with (self.folder / "spalla.toml").open("a") as config:
            config.write("\n[http_calls]\nallow_local = true\n")
        for name in ("secrets", "workbooks"):
            (self.folder / name).mkdir(exist_ok=True)
        (self.folder / "secrets/hook").touch(0o600)
        (self.folder / "secrets/hook").write_text(SECRET)
        self.token = (self.folder / "api.token").read_text().strip()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def spawn(self, arguments, log):
        with log.open("w") as output:
            words = [self.program, "--config", self.folder / "spalla.toml", *arguments]
            process = subprocess.Popen(words, cwd=self.root, env={"HOME": self.root}, stdout=output, stderr=output)
        resource.prlimit(process.pid, resource.RLIMIT_DATA, (DATA_BYTES_MAX, DATA_BYTES_MAX))
        return process

    def start(self):
        log = self.root / "gateway.log"
        self.process = self.spawn(["run"], log)
        wait_for(lambda: self.process.poll() is not None or self.is_ready())
        if self.process.returncode is not None:
            raise RuntimeError(log.read_text())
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

    def declare(self, *documents):
        self.data("POST", "apply", b"\n---\n".join(map(encode, documents)))

    def cpu_seconds(self):
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK") + commands.ru_utime + commands.ru_stime

    def start_measuring(self):
        # Resets the peak to the current size.
        Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")
        self.seconds_before, self.mib_before, self.command_mib = self.cpu_seconds(), memory_mib(self.process, "VmHWM"), 0

    def usage(self):
        """CPU seconds and growth of peak memory since `start_measuring`, of the gateway and the command together."""
        return self.cpu_seconds() - self.seconds_before, max(0, memory_mib(self.process, "VmHWM") - self.mib_before) + self.command_mib

    def retained_mib(self):
        return memory_mib(self.process, "RssAnon") - self.idle_mib
