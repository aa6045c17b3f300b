#!/usr/bin/env python3
"""Checks that input beyond the limits of gateway/docs/reference/limits.md is refused, within caps on CPU time and memory.

Needs Linux and `openssl`. Usage: run.py PROGRAM [PATTERN], where the pattern selects cases by their names.
"""

import re
import sys
import tempfile
from contextlib import contextmanager
from http.client import HTTPException
from pathlib import Path

import cloud
import rows
from cases import CASES, CLOUD_CASES, FIXTURES

from gateway import Gateway, NotRefused

# The allocator reuses freed memory, which would hide the growth in later cases.
RESTART_ABOVE_MIB = 32


def check(server, case, size):
    """Prints the result. Returns whether it has failed, the CPU seconds and the growth of peak memory in MiB."""
    faults = []
    server.start_measuring()
    try:
        answer = case.send(server, case.make(size))
        if size == case.accepted:
            faults.append("refused")
        elif not re.search(case.refusal, answer):
            faults.append(f"the answer lacks /{case.refusal}/")
    except NotRefused as error:
        answer = repr(error)
        if size != case.accepted:
            faults.append("not refused")
    except (OSError, HTTPException) as error:
        answer = repr(error)
        faults.append("no answer")
    seconds, mib = server.usage()
    if seconds > case.cap.seconds:
        faults.append(f"more than {case.cap.seconds} s")
    if mib > case.cap.mib:
        faults.append(f"more than {case.cap.mib} MiB")
    if not server.is_ready():
        faults.append("the server is not ready")
    title = f"{case.name}, {size:,}{' is accepted' if size == case.accepted else ''}"
    detail = f": {'; '.join(faults)}: {' '.join(answer.split())[:300]}" if faults else ""
    print(f"{'FAIL' if faults else 'ok  '} {seconds:5.2f} s {mib:4} MiB  {title}{detail}", flush=True)
    return bool(faults), seconds, mib


@contextmanager
def gateway_with_fixtures(program, root):
    with Gateway(program, root) as gateway:
        gateway.start()
        gateway.declare(*FIXTURES)
        yield gateway


def check_all(program, start, cases, pattern):
    cases = [case for case in cases if re.search(pattern, case.name)]
    selected = [(case, size) for case in cases for size in [case.accepted, *case.sizes] if size is not None]
    if not selected:
        return
    with tempfile.TemporaryDirectory() as folder, start(Path(program).resolve(), Path(folder)) as server:
        for case, size in selected:
            yield check(server, case, size)
            if not server.is_ready() or server.retained_mib() > RESTART_ABOVE_MIB:
                server.stop()
                server.start()


def main(program, pattern=""):
    coverage, problems = rows.check(CASES + CLOUD_CASES)
    results = [*check_all(program, gateway_with_fixtures, CASES, pattern), *check_all(program, cloud.with_mesh, CLOUD_CASES, pattern)]
    if not results:
        sys.exit(f"no case matches {pattern}")
    failures, seconds, mib = zip(*results, strict=True)
    failed, most_seconds, most_mib = sum(failures), max(seconds), max(mib)
    for problem in problems:
        print("FAIL", problem)
    print(f"{len(results)} cases, {failed} failed; at most {most_seconds:.2f} s of CPU time and {most_mib} MiB of growth\n{coverage}")
    return 1 if failed or problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) in (2, 3) else __doc__)
