"""Checks that each row of limits.md has a case, or an entry in left_out.txt."""

import re
from collections import Counter
from pathlib import Path

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parents[1]


def documented():
    """The first cell of each row, without links and backticks."""
    cells = re.findall(r"^\| (.+?) \|", (REPOSITORY / "gateway/docs/reference/limits.md").read_text(), re.MULTILINE)
    return [re.sub(r"\[([^]]+)]\([^)]+\)", r"\1", cell).replace("`", "") for cell in cells if cell != "what"]


def left_out():
    """Yields the start of a row, and the reason."""
    for block in (HERE / "left_out.txt").read_text().split("\n\n")[1:]:
        reason, *lines = block.splitlines()
        yield from ((start, reason) for line in lines for start in line.strip().split(" | "))


def has_test(path, name):
    return (REPOSITORY / path).is_file() and f"fn {name}(" in (REPOSITORY / path).read_text()


def check(cases):
    """Returns a summary and the problems."""
    rows, kinds, problems = documented(), {}, []
    for start, reason in dict.fromkeys([*((case.name.partition(" / ")[0], "cases") for case in cases), *left_out()]):
        kind, _, detail = reason.partition(": ")
        matches = [row for row in rows if row == start] or [row for row in rows if row.startswith(start)]
        if len(matches) != 1:
            problems.append(f"{len(matches)} rows of limits.md start with '{start}'")
        elif kinds.setdefault(matches[0], kind) != kind:
            problems.append(f"'{start}' is listed twice")
        if kind == "Rust test" and not has_test(*detail.split()):
            problems.append(f"no such test: {detail}")
    problems += [f"neither a case nor left out: {row}" for row in rows if row not in kinds]
    return f"{len(rows)} rows; " + ", ".join(f"{kind}: {count}" for kind, count in Counter(kinds.values()).items()), problems
