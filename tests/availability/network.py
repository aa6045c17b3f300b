"""Machines in network namespaces, on one switch. The calling process must have a namespace of its own, in which the devices live."""

import os
import signal
import subprocess
import time
from pathlib import Path

PREFIX = "10.77.0."
ADDRESS_SCRIPT = Path(__file__).resolve().parents[2] / "gateway/packaging/spalla-address"


def run(*command):
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(done.args)}: {done.stderr.strip()}")
    return done.stdout


def until(what, condition, seconds=120):
    """Returns the first true result. A command that fails counts as false."""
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


def create_switch():
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "name", "switch", "type", "bridge")
    run("ip", "address", "add", f"{PREFIX}200/24", "dev", "switch")
    run("ip", "link", "set", "switch", "up")


class Machine:
    """Runs a gateway and keepalived as the services of the Debian package do."""

    def __init__(self, node, site, folder):
        self.node, self.site, self.folder = node, site, folder
        self.ip, self.cable, self.config = f"{PREFIX}{node}", f"port{node}", folder / "spalla.toml"
        self.gateway = self.keepalived = None
        self.namespace = subprocess.Popen(["unshare", "--net", "sleep", "infinity"])
        until("the namespace exists", lambda: os.readlink(f"/proc/{self.namespace.pid}/ns/net") != os.readlink("/proc/self/ns/net"))
        run("ip", "link", "add", "name", self.cable, "type", "veth", "peer", "name", "eth0", "netns", self.namespace.pid)
        run("ip", "link", "set", self.cable, "master", "switch", "up")
        self.run("ip", "address", "add", f"{self.ip}/24", "dev", "eth0")
        for interface in ["lo", "eth0"]:
            self.run("ip", "link", "set", interface, "up")

    def inside(self, *command):
        return ["nsenter", f"--target={self.namespace.pid}", "--net", *map(str, command)]

    def run(self, *command):
        return run(*self.inside(*command))

    def spalla(self, *arguments):
        return self.run("spalla", "--config", self.config, *arguments)

    def launch(self, log, *command):
        with (self.folder / log).open("a") as output:
            return subprocess.Popen(self.inside(*command), stdout=output, stderr=output, start_new_session=True)

    def start(self):
        """Connects the cable, and starts what does not run."""
        run("ip", "link", "set", self.cable, "up")
        if not is_running(self.gateway):
            self.gateway = self.launch("gateway.log", "spalla", "run", "--config", self.config)
        if not is_running(self.keepalived) and "\n[site_address]\n" in self.config.read_text():
            for file in self.folder.glob("*.pid"):
                file.unlink()
            self.keepalived = self.launch("keepalived.log", ADDRESS_SCRIPT, self.config, self.folder)

    def has_address(self, ip):
        return f" {ip}/" in self.run("ip", "-4", "address")

    def opens_doors(self):
        return self.run("curl", "--silent", "--fail", "--max-time", "5", "http://127.0.0.1:8080/readyz/doors")

    def pull_cable(self):
        run("ip", "link", "set", self.cable, "down")

    def crash(self):
        end(self.gateway, signal.SIGKILL)

    def lose_power(self):
        # First, so that nobody learns of it from a closed connection.
        self.pull_cable()
        end(self.gateway, signal.SIGKILL)
        end(self.keepalived, signal.SIGKILL)
        self.run("ip", "-4", "address", "flush", "dev", "eth0")
        self.run("ip", "address", "add", f"{self.ip}/24", "dev", "eth0")

    def restart(self):
        """As after an upgrade."""
        end(self.gateway, signal.SIGTERM)
        self.start()

    def remove(self):
        self.lose_power()
        run("ip", "link", "delete", self.cable)
        self.namespace.kill()
        self.namespace.wait()


def is_running(process):
    return process is not None and process.poll() is None


def end(process, how):
    if is_running(process):
        os.killpg(process.pid, how)
        process.wait()
