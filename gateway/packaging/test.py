"""Sets up one building from the Debian package, then installs, upgrades and removes it on three machines: test.py PACKAGE.deb

The machines are containers with systemd. They share the network of this machine, where the gateways use loopback addresses.
Needs root, and the Debian packages mmdebstrap and systemd-container. A package for another architecture also needs qemu-user-static.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request
from pathlib import Path

PACKAGE = Path(sys.argv[1]).resolve()
SITES = {"hq": 8080, "plant": 8081, "depot": 8082}
BASE = Path(__file__).resolve().parents[2] / "target/packaging-tools/debian"
# Where systemd-nspawn keeps its state must be a file system of its own.
STATE = Path("/run/systemd/nspawn")


def run(*command, **options):
    return subprocess.run([str(part) for part in command], check=True, text=True, **options)


ARCHITECTURE = run("dpkg-deb", "--field", PACKAGE, "Architecture", stdout=subprocess.PIPE).stdout.strip()
IS_EMULATED = run("dpkg", "--print-architecture", stdout=subprocess.PIPE).stdout.strip() != ARCHITECTURE


def wait(what, check, seconds=60):
    print(f"  {what} ...", flush=True)
    until = time.monotonic() + seconds
    while not (result := check()):
        if time.monotonic() > until:
            sys.exit(f"FAILED: {what}: not within {seconds} s")
        time.sleep(0.1)
    return result


def is_ready(port):
    try:
        return urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz", timeout=1).status == 200
    except OSError:
        return False


class Machine:
    def __init__(self, folder, site):
        self.root, self.site, self.port = folder / site, site, SITES[site]
        shutil.copytree(BASE, self.root, symlinks=True, ignore=lambda path, _: os.listdir(path) if path == str(BASE / "dev") else [])
        groups = [Path("/sys/fs/cgroup") / name for name in ("systemd", "unified", "")]
        groups = [group / f"spalla-test-{site}" for group in groups if (group / "cgroup.procs").exists()]

        def enter_groups():
            for group in groups:
                group.mkdir(exist_ok=True)
                (group / "cgroup.procs").write_text(str(os.getpid()))

        command = ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--boot", f"--directory={self.root}"]
        self.container = subprocess.Popen(command, preexec_fn=enter_groups, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        self.init = None

    def wait_started(self):
        # The first child of systemd-nspawn only prepares the container.
        find_init = ["pgrep", "--exact", f"--parent={self.container.pid}", "systemd"]
        self.init = wait(f"{self.site} boots", lambda: subprocess.run(find_init, capture_output=True, text=True).stdout.strip())
        wait(f"{self.site} has started", lambda: self.try_run("systemctl", "is-active", "--quiet", "multi-user.target") == 0)

    def allow_emulation(self) -> None:
        """Only the package is emulated: it is static, and needs no libraries of its architecture."""
        self.run("dpkg", "--add-architecture", ARCHITECTURE)
        # The emulator writes the code that it runs.
        override = self.root / "etc/systemd/system/service.d/emulation.conf"
        override.parent.mkdir(parents=True)
        override.write_text("[Service]\nMemoryDenyWriteExecute=no\n")

    def command(self, *command):
        return ["nsenter", f"--target={self.init}", "--mount", "--uts", "--ipc", "--pid", "--root", "--wd=/", "--", *map(str, command)]

    def run(self, *command):
        return run(*self.command(*command), stdout=subprocess.PIPE).stdout.strip()

    def try_run(self, *command):
        return subprocess.run(self.command(*command), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).returncode

    def install(self, package):
        shutil.copy(package, self.root / "root/spalla.deb")
        return self.run("dpkg", "--install", "/root/spalla.deb")

    def show(self, name):
        return self.run("systemctl", "show", "--property", name, "--value", "spalla")

    def stop(self):
        subprocess.run(self.command("systemctl", "halt", "--force", "--force"), capture_output=True)
        self.container.terminate()
        self.container.wait()


def newer(package, folder):
    """The same package with a higher version."""
    run("dpkg-deb", "--raw-extract", package, folder / "newer")
    control = folder / "newer/DEBIAN/control"
    control.write_text(control.read_text().replace("\nVersion: ", "\nVersion: 1:", 1))
    run("dpkg-deb", "--root-owner-group", "-Zgzip", "-z1", "--build", folder / "newer", folder / "newer.deb", stdout=subprocess.DEVNULL)
    return folder / "newer.deb"


def main(folder):
    if not BASE.exists():
        print("a minimal Debian", flush=True)
        packages = "systemd,systemd-sysv,dbus,adduser,ca-certificates,procps"
        BASE.parent.mkdir(parents=True, exist_ok=True)
        run("mmdebstrap", "--quiet", "--variant=minbase", f"--include={packages}", "bookworm", BASE)
    if not os.path.ismount(STATE):
        STATE.mkdir(parents=True, exist_ok=True)
        run("mount", "-t", "tmpfs", "tmpfs", STATE)

    machines = []
    try:
        for site in SITES:
            machines.append(Machine(folder, site))
            machines[-1].wait_started()
            if IS_EMULATED:
                machines[-1].allow_emulation()
        check_one_building(machines[0])
        check(folder, machines)
    finally:
        for machine in machines:
            machine.stop()


def check_one_building(machine):
    print("one building")
    assert "spalla-setup" in machine.install(PACKAGE), "the installation does not name the next step"

    def files():
        paths = [path for folder in ("etc/spalla", "root") for path in (machine.root / folder).rglob("*")]
        return {path: path.is_file() and path.read_bytes() for path in paths}

    def assert_refused(*arguments):
        before = files()
        assert machine.try_run("spalla-setup", *arguments) != 0, f"{arguments} is accepted"
        assert files() == before, f"{arguments} has changed files"

    site = "hq=127.0.0.1"
    for arguments in ([], ["hq"], ["Head office=127.0.0.1"], [site, "--site=plant"], [site, "--json"]):
        assert_refused(*arguments)
    for earlier in ("etc/spalla/api.token", "var/lib/spalla/data/meta", "root/mesh-ca"):
        (machine.root / earlier).touch()
        assert_refused(site)
        (machine.root / earlier).unlink()

    link = re.search(r"http://\S+", machine.run("spalla-setup", site))[0]
    assert (machine.show("ActiveState"), machine.show("UnitFileState")) == ("active", "enabled")
    wait("the gateway is ready", lambda: is_ready(machine.port))
    assert_refused(site)
    assert machine.try_run("runuser", "-u", "spalla", "--", "test", "-r", "/root/mesh-ca/ca.key") == 1, "the service can read the authority"
    page = create_account(link)
    assert page == "/setup", f"the first operator starts on {page}"
    machine.run("dpkg", "--purge", "spalla")
    assert (machine.root / "root/mesh-ca/ca.key").exists(), "backups need the authority"


def create_account(link):
    """Sends the form of the link, and returns the path of the page that follows."""
    origin, code = link.split("/login?code=")
    browser = urllib.request.build_opener(urllib.request.HTTPCookieProcessor())
    browser.open(link, timeout=30)
    form = urllib.parse.urlencode({"code": code, "person": "olga@example.com", "password": "seven green lanterns"})
    response = browser.open(urllib.request.Request(f"{origin}/login", form.encode(), {"Origin": origin}), timeout=30)
    return urllib.parse.urlparse(response.url).path


def check(folder, machines):
    first = machines[0]
    print("install")
    for machine in machines:
        machine.install(PACKAGE)
        assert machine.show("ActiveState") == "inactive", "without a configuration, nothing starts"
    first.run("spalla", "init", "/root/mesh", *(f"--site={site}" for site in SITES))
    for machine in machines:
        shutil.copytree(first.root / "root/mesh" / machine.site, machine.root / "etc/spalla", symlinks=True, dirs_exist_ok=True)
        machine.run("chown", "--recursive", "spalla:", "/etc/spalla")
        machine.run("systemctl", "enable", "--now", "--no-block", "spalla")
    for machine in machines:
        wait(f"the gateway of {machine.site} is ready", lambda port=machine.port: is_ready(port))
        wait("systemd knows it", lambda machine=machine: machine.show("ActiveState") == "active")
    assert "gateway 1 at hq" in first.run("spalla", "status")
    owner = first.run("ps", "-o", "user=", "-p", first.show("MainPID"))
    assert owner == "spalla", f"the gateway runs as {owner}"
    assert any((first.root / "var/lib/spalla/data").iterdir()), "the data is not where the package keeps it"
    assert (first.root / "usr/share/man/man1/spalla.1.gz").exists()

    print("watchdog")
    override = first.root / "etc/systemd/system/spalla.service.d/test.conf"
    override.parent.mkdir(parents=True)
    override.write_text("[Service]\nWatchdogSec=3\n")
    first.run("systemctl", "daemon-reload")
    first.run("systemctl", "restart", "spalla")
    stuck = first.show("MainPID")
    first.run("kill", "-STOP", stuck)
    wait("a gateway that is stuck is replaced", lambda: first.show("MainPID") not in (stuck, "0") and is_ready(first.port))
    for machine in machines:
        wait(f"{machine.site} is ready", lambda port=machine.port: is_ready(port))

    print("upgrade of all machines at the same time")
    before = {machine.site: machine.show("MainPID") for machine in machines}
    package = newer(PACKAGE, folder)
    for machine in machines:
        machine.install(package)
    least = len(machines)

    def all_restarted():
        nonlocal least
        least = min(least, sum(is_ready(machine.port) for machine in machines))
        return all(machine.show("MainPID") not in (before[machine.site], "0") and is_ready(machine.port) for machine in machines)

    started = time.monotonic()
    wait("all gateways run the new version", all_restarted, 600)
    print(f"  after {time.monotonic() - started:.0f} s; at least {least} of {len(machines)} gateways were ready at any time")
    assert least == len(machines) - 1, "more than one gateway was down"

    print("remove")
    first.run("dpkg", "--remove", "spalla")
    assert not is_ready(first.port) and (first.root / "var/lib/spalla/data").exists()
    first.run("dpkg", "--purge", "spalla")
    assert not (first.root / "var/lib/spalla").exists() and not (first.root / "etc/spalla").exists()
    print("passed")


with tempfile.TemporaryDirectory(prefix="spalla-package-") as temporary:
    main(Path(temporary))
