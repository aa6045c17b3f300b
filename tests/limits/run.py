#!/usr/bin/env python3
"""Checks that input beyond the limits of gateway/docs/limits.md is refused, within caps on CPU time and memory. Needs Linux.

Usage: run.py PROGRAM [PATTERN], where the pattern selects cases by their names.
"""

import re
import sys
import tempfile
from http.client import HTTPException
from pathlib import Path

import rows
from cases import CASES, FIXTURES

from gateway import Gateway, NotRefused

# The allocator reuses freed memory, which would hide the growth in later cases.
RESTART_ABOVE_MIB = 32


def check(gateway, case, size):
    """Returns the answer, the faults, the CPU seconds and the growth of peak memory in MiB."""
    faults = []
    gateway.start_measuring()
    try:
        answer = case.send(gateway, case.make(size))
        if not re.search(case.refusal, answer):
            faults.append(f"the answer lacks /{case.refusal}/")
    except (NotRefused, OSError, HTTPException) as error:
        answer = repr(error)
        faults.append("not refused")
    seconds, mib = gateway.usage()
    if seconds > case.cap.seconds:
        faults.append(f"more than {case.cap.seconds} s")
    if mib > case.cap.mib:
        faults.append(f"more than {case.cap.mib} MiB")
    if not gateway.is_ready():
        faults.append("the gateway is not ready")
    return answer, faults, seconds, mib


def main(program, pattern=""):
    coverage, problems = rows.check(CASES)
    selected = [(case, size) for case in CASES if re.search(pattern, case.name) for size in case.sizes]
    if not selected:
        sys.exit(f"no case matches {pattern}")
    failed = most_seconds = most_mib = 0
    with tempfile.TemporaryDirectory() as folder, Gateway(Path(program).resolve(), Path(folder)) as gateway:
        gateway.start()
        gateway.declare(*FIXTURES)
        for case, size in selected:
            answer, faults, seconds, mib = check(gateway, case, size)
            detail = f": {'; '.join(faults)}: {' '.join(answer.split())[:300]}" if faults else ""
            print(f"{'FAIL' if faults else 'ok  '} {seconds:5.2f} s {mib:4} MiB  {case.name}, {size:,}{detail}", flush=True)
            failed, most_seconds, most_mib = failed + bool(faults), max(most_seconds, seconds), max(most_mib, mib)
            if not gateway.is_ready() or gateway.retained_mib() > RESTART_ABOVE_MIB:
                gateway.stop()
                gateway.start()
    for problem in problems:
        print("FAIL", problem)
    print(f"{len(selected)} cases, {failed} failed; at most {most_seconds:.2f} s of CPU time and {most_mib} MiB of growth\n{coverage}")
    return 1 if failed or problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) in (2, 3) else __doc__)
