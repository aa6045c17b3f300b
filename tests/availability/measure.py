"""The faults, and what each action at `hq` does meanwhile. A time is None if the action has not worked."""

import re
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass

from building import LOCKDOWN, REPEATED, Building
from network import until

# Longer than every bound, so that an action which stops is not taken for one that is late.
WATCH_S = 16
# For what is expected, on any machine.
PATIENCE_S = 90
# A guard presses the button again after this time.
GUARD_PATIENCE_S = 2
SILENT = "does not answer|no answer from|opens no doors"
Seconds = float | None


@dataclass
class Fault:
    begin: Callable[[Building], object]
    # What the mail to the operator must say.
    mail: str | None = None
    is_final: bool = False


def cut_line(building: Building) -> None:
    for machine in [*building.elsewhere(), building.cloud]:
        machine.pull_cable()


def promote(building: Building) -> None:
    building.gateways[0].lose_power()
    spare = building.gateways[1]
    until("the promotion is possible", lambda: spare.api.call("/mesh/promotion"))
    spare.spalla("mesh", "promote", "--confirm", "campus", "--reason", "test")


# Unless another gateway is named, a fault hits the one that has the address of the building.
FAULTS = {
    "power": Fault(lambda building: building.holder().lose_power(), SILENT),
    "crash": Fault(lambda building: building.holder().crash()),
    "cable": Fault(lambda building: building.holder().pull_cable()),
    "defective disk": Fault(lambda building: building.holder().set_faults(is_disk_defective=True)),
    "full disk": Fault(lambda building: building.holder().fill_disk()),
    "clock 8 h ahead": Fault(lambda building: building.holder().set_faults(clock_offset_s=8 * 3600)),
    "upgrade": Fault(lambda building: building.holder().restart()),
    "power of a standby": Fault(lambda building: building.standby().lose_power(), SILENT),
    "power of the spare": Fault(lambda building: building.gateways[1].lose_power(), SILENT),
    "power of the voter": Fault(lambda building: building.gateways[0].lose_power(), SILENT),
    "power of another building": Fault(lambda building: building.elsewhere()[0].lose_power(), SILENT),
    "line": Fault(cut_line, SILENT),
    "cloud": Fault(lambda building: building.cloud.pull_cable()),
    "promotion": Fault(promote, is_final=True),
}


def wait_for(condition: Callable[[], object], deadline: float) -> None:
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.1)


def first_after(times: list[float], began: float) -> Seconds:
    return times[0] - began if times else None


def press_lockdown(building: Building, is_over: threading.Event) -> None:
    request = {"form": "lockdown", "input": LOCKDOWN, "key": str(time.monotonic_ns())}
    while not is_over.is_set():
        try:
            building.guard.call("/instances?site=hq", request, GUARD_PATIENCE_S)
            return
        except RuntimeError:
            time.sleep(0.5)


def find_reports(building: Building, fault: Fault, began: float) -> list[float]:
    if len(building.gateways) == 1:
        return [at for at in [building.monitor.alerted_at()] if at]
    mails = building.mailbox.mails
    return [mail.at for mail in mails if mail.at > began and "olga@" in mail.to and re.search(fault.mail, mail.text)]


def measure_work(building: Building, fault: Fault, goes_on: bool) -> dict[str, Seconds]:
    """The longest time without a success of each repeated action, and the times until a lockdown and a report arrive."""
    began = time.monotonic()
    fault.begin(building)
    struck = time.monotonic()
    is_over = threading.Event()
    guard = threading.Thread(target=press_lockdown, args=(building, is_over))
    guard.start()
    time.sleep(WATCH_S)
    vault = building.devices["hq/vault"]
    # What succeeds at first may have been on its way already.
    late = struck + WATCH_S / 2
    if goes_on:
        wait_for(lambda: all(building.successes(action, late) for action in REPEATED), struck + PATIENCE_S)
        wait_for(lambda: vault.received("lockdown", struck), struck + PATIENCE_S)
    if fault.mail:
        wait_for(lambda: find_reports(building, fault, began), struck + PATIENCE_S)
    ended = time.monotonic()
    is_over.set()
    guard.join()
    results: dict[str, Seconds] = {}
    for action in REPEATED:
        times = [began, *(at for at in building.successes(action, began) if at < ended), ended]
        gaps = [later - earlier for earlier, later in zip(times, times[1:], strict=False)]
        results[action] = max(gaps) if times[-2] > late else None
    results["lockdown"] = first_after(vault.received("lockdown", struck), struck)
    if fault.mail:
        results["told"] = first_after(find_reports(building, fault, began), began)
    return results


def measure_fire(building: Building, goes_on: bool) -> dict[str, Seconds]:
    """The time from an alarm to the release, and the part of it in which panel and door were connected and the site had a leader."""
    panel = building.devices["hq/panel"]
    vault = building.devices["hq/vault"]
    began = time.monotonic()
    panel.raise_alarm("fire-confirmed")
    wait_for(lambda: vault.received("release", began), began + (PATIENCE_S if goes_on else WATCH_S))
    releases = vault.received("release", began)
    if not releases:
        return {"fire": None, "fire, when ready": None}
    elections = [at for gateway in building.gateways for at in gateway.elections]
    ready = max(at for at in [began, *elections, *panel.logins, *vault.logins] if at < releases[0])
    return {"fire": releases[0] - began, "fire, when ready": releases[0] - ready}
