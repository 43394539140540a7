#!/usr/bin/env python3
"""Sums up a run of ctest: the time of each phase, the slowest tests, and all that was skipped.

A skip is a test that ctest did not run, or a line in the output of a test: a skip of Python's unittest or of Go, or a
WARN of Catch2, which has no skips. A Python file without tests and an expected failure count as skips too.
With --allowed, the exit code is 1 if that file does not list each skip.
"""

import argparse
import re
import sys
from collections import Counter
from pathlib import Path
from typing import Iterator, List, NamedTuple, Optional, Sequence, Tuple
from xml.etree import ElementTree

SLOWEST_COUNT = 10

PYTHON_SKIP = re.compile(r"\bskipped (['\"])(.*)\1$", re.MULTILINE)
PYTHON_TOTAL = re.compile(r"^(?:OK|FAILED) \(.*\bskipped=(\d+)", re.MULTILINE)
PYTHON_EMPTY = re.compile(r"^Ran 0 tests in ", re.MULTILINE)
PYTHON_EXPECTED = re.compile(r"^OK \(.*\bexpected failures=(\d+)", re.MULTILINE)
GO_SKIP = re.compile(r"^\s*--- SKIP: (\S+)", re.MULTILINE)
CATCH_WARNING = re.compile(r": warning:\n\s+(.*)$", re.MULTILINE)


class Result(NamedTuple):
    name: str
    seconds: float
    status: str  # run, fail, notrun or disabled
    output: str


def read_results(junit: Path) -> List[Result]:
    return [Result(case.attrib["name"], float(case.attrib["time"]), case.attrib["status"],
                   case.findtext("system-out", "")) for case in ElementTree.parse(junit).iter("testcase")]


def reasons_of_skips(result: Result) -> Iterator[str]:
    if result.status in ("notrun", "disabled"):
        yield "the whole test: " + (result.output.strip().splitlines() or ["it gives no reason"])[-1]
        return
    named = [reason for _, reason in PYTHON_SKIP.findall(result.output)]
    yield from named
    unnamed = sum(map(int, PYTHON_TOTAL.findall(result.output))) - len(named)
    if unnamed > 0:
        yield f"{unnamed} without a reason: run unittest with verbosity=2"
    if PYTHON_EMPTY.search(result.output):
        yield "unittest has found no test"
    yield from (f"{count} marked as expected failures" for count in PYTHON_EXPECTED.findall(result.output))
    yield from GO_SKIP.findall(result.output)
    yield from CATCH_WARNING.findall(result.output)


def read_allowed(file: Path) -> List[str]:
    lines = file.read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def show(title: str, lines: Sequence[str]) -> None:
    print(f"\n{title}:" if lines else f"\n{title}: none")
    for line in lines:
        print(f"  {line}")


def duration(seconds: float) -> str:
    return f"{int(seconds) // 60:3}:{int(seconds) % 60:02}"


def report(junit: Path, times: Sequence[Tuple[str, float]], allowed_file: Optional[Path]) -> int:
    results = read_results(junit)
    phases = list(times)
    phases.append(("total", sum(seconds for _, seconds in phases)))
    show("Phases (minutes)", [f"{duration(seconds)}  {name}" for name, seconds in phases])
    slowest = sorted(results, key=lambda result: -result.seconds)[:SLOWEST_COUNT]
    show("Slowest tests", [f"{duration(result.seconds)}  {result.name}" for result in slowest])
    skips = Counter(f"{result.name}: {reason}" for result in results for reason in reasons_of_skips(result))
    show("Skipped", [skip if count == 1 else f"{skip} ({count} times)" for skip, count in skips.items()])

    failed = [result.name for result in results if result.status == "fail"]
    if failed:
        show("Failed", failed)

    if allowed_file is None:
        return 0
    allowed = read_allowed(allowed_file)
    refused = [skip for skip in skips if skip not in allowed]
    if refused:
        show(f"These skips fail the run. Install what they lack, or give their reason in {allowed_file}", refused)
    return 1 if refused else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("junit", type=Path, help="from ctest --output-junit")
    parser.add_argument("--phase", nargs=2, action="append", default=[], metavar=("NAME", "SECONDS"))
    parser.add_argument("--allowed", type=Path, help="a file with one line for each skip that may happen")
    arguments = parser.parse_args()
    return report(arguments.junit, [(name, float(seconds)) for name, seconds in arguments.phase], arguments.allowed)


if __name__ == "__main__":
    sys.exit(main())
