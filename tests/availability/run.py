"""Builds layouts of gateways with real keepalived, and measures how long each fault stops each action at the building `hq`.

    tests/availability/run.sh PROGRAM [LAYOUT[:FAULT] ...]    prints the table, and exits with 1 if a row is not as `LAYOUTS` promises
    tests/availability/run.sh PROGRAM --quick                 two rows; checks what happens, but not how soon

Each layout runs in namespaces of its own, without a route to any other network. They run side by side.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from building import REPEATED, Building
from measure import FAULTS, Seconds, measure_fire, measure_work
from network import build_fault_library, create_switch

STOPS = None
# The seconds for which an action may be out.
FAILURE_S = 10
UPGRADE_S = 2
BY_HAND_S = 60
# In every row.
OTHER_BOUNDS_S = {"fire, when ready": 1, "told": 60}
COLUMNS = [*REPEATED, "lockdown", "fire", *OTHER_BOUNDS_S]

ANY_LAYOUT = {"cloud": FAILURE_S, "full disk": FAILURE_S, "clock 8 h ahead": FAILURE_S}
OUTSIDE = {"power of another building": FAILURE_S, "line": FAILURE_S}
WITH_FAILOVER = {"upgrade": UPGRADE_S} | dict.fromkeys(["power", "crash", "cable", "defective disk", "power of a standby"], FAILURE_S)
# The site of each gateway, and the bound for each fault. Of two buildings, `hq` is the one without a vote in the mesh.
LAYOUTS = {
    "one-gateway": (["hq"], {"upgrade": FAILURE_S, "power": STOPS, **ANY_LAYOUT}),
    "two-buildings": (["clinic", "hq"], {**OUTSIDE, "power": STOPS, **ANY_LAYOUT, "promotion": FAILURE_S}),
    "three-buildings": (["hq", "clinic", "depot"], {**OUTSIDE, "power": STOPS, **ANY_LAYOUT}),
    "pair": (["hq", "hq"], {"power of the spare": FAILURE_S, "power of the voter": STOPS, **ANY_LAYOUT, "promotion": BY_HAND_S}),
    "pair-with-witness": (["hq", "hq", "witness"], {**WITH_FAILOVER, "line": FAILURE_S, **ANY_LAYOUT}),
    "three-in-one-building": (["hq", "hq", "hq"], {**WITH_FAILOVER, **ANY_LAYOUT}),
}
QUICK = ["pair-with-witness:power", "two-buildings:promotion"]


def is_kept(column: str, seconds: Seconds, bound: Seconds, is_quick: bool) -> bool:
    if bound is STOPS and column != "told":
        return seconds is None
    if seconds is None:
        return False
    # The whole time of a fire includes that in which its panel or its door notice a dead gateway.
    limit = OTHER_BOUNDS_S.get(column, max(bound or 0, FAILURE_S) if column in ["fire", "lockdown"] else bound)
    return is_quick or seconds <= limit


def measure_row(building: Building, name: str, bound: Seconds, is_quick: bool) -> dict[str, Seconds]:
    fault = FAULTS[name]
    goes_on = bound is not STOPS
    building.repair()
    print(f"{time.monotonic():.3f} {name}", file=sys.stderr)
    results = measure_work(building, fault, goes_on)
    # A fire opens all doors, so it gets the fault a second time. It is hardest in the first moment.
    if goes_on and not fault.is_final and not is_quick:
        building.repair()
        print(f"{time.monotonic():.3f} {name}, with a fire", file=sys.stderr)
        fault.begin(building)
    return results | measure_fire(building, goes_on)


def check_layout(selection: str, folder: Path, is_quick: bool) -> bool:
    """Prints a row for each fault, and returns whether all promises were kept."""
    layout, _, only = selection.partition(":")
    sites, promises = LAYOUTS[layout]
    create_switch()
    build_fault_library(folder)
    building = Building(folder, sites, interval_s=1 if is_quick else 0.25)
    if building.has_spare:
        building.check_add_a_door()
        building.check_that_status_needs_keepalived()
    are_kept = True
    for name in only.split(",") if only else promises:
        bound = promises[name]
        results = measure_row(building, name, bound, is_quick)
        missed = [column for column, seconds in results.items() if not is_kept(column, seconds, bound, is_quick)]
        cells = {column: "stops" if seconds is None else f"{seconds:.1f}" for column, seconds in results.items()}
        cells |= {column: f"**{cells[column]}**" for column in missed}
        print(f"| {layout} | {name} | {bound or 'stops'} |", " | ".join(cells.get(column, "") for column in COLUMNS), "|", flush=True)
        are_kept &= not missed
        if building.has_spare and "told" in results:
            building.check_links_in_mails()
    return are_kept


def start_layout(selection: str, folder: Path, options: list[str]) -> subprocess.Popen[bytes]:
    """With its own process ids, so that everything that it has started ends with it."""
    folder.mkdir()
    command = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", sys.executable, "-B", __file__, "--inside", folder, selection]
    with (folder / "rows").open("w") as rows, (folder / "run.log").open("w") as log:
        return subprocess.Popen([*command, *options], stdout=rows, stderr=log)


def main(program: Path, selections: list[str], options: list[str]) -> bool:
    folder = Path(tempfile.mkdtemp(prefix="spalla-availability-"))
    (folder / "spalla").symlink_to(program.resolve())
    os.environ["PATH"] = f"{folder}:{os.environ['PATH']}:/usr/sbin"
    print(f"The logs are in {folder}, which stays after a failure. Times are in seconds; those in bold miss their bound.", file=sys.stderr)
    print("| layout | fault | bound |", " | ".join(COLUMNS), "|")
    print("|---" * (3 + len(COLUMNS)) + "|", flush=True)
    layouts = [start_layout(selection, folder / str(number), options) for number, selection in enumerate(selections)]
    try:
        for number, layout in enumerate(layouts):
            layout.wait()
            print((folder / str(number) / "rows").read_text(), end="", flush=True)
            if layout.returncode != 0:
                print((folder / str(number) / "run.log").read_text(), file=sys.stderr)
    finally:
        for layout in layouts:
            layout.kill()
    if any(layout.returncode != 0 for layout in layouts):
        return False
    shutil.rmtree(folder)
    return True


def is_selection(text: str) -> bool:
    layout, _, only = text.partition(":")
    return layout in LAYOUTS and (not only or set(only.split(",")) <= set(LAYOUTS[layout][1]))


if __name__ == "__main__":
    is_quick = "--quick" in sys.argv
    arguments = [argument for argument in sys.argv[1:] if argument != "--quick"]
    if arguments[:1] == ["--inside"]:
        sys.exit(not check_layout(arguments[2], Path(arguments[1]), is_quick))
    if not arguments or not Path(arguments[0]).is_file() or not all(map(is_selection, arguments[1:])):
        sys.exit(__doc__ + "".join(f"\n{layout}: {', '.join(promises)}" for layout, (_, promises) in LAYOUTS.items()))
    sys.exit(not main(Path(arguments[0]), arguments[1:] or (QUICK if is_quick else list(LAYOUTS)), ["--quick"] if is_quick else []))
