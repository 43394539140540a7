#!/usr/bin/env python3
"""Installs, builds and runs a tier of the tests. test/tiers.toml gives each test its tier.

    scripts/test.sh                the quick tier, with the build of scripts/start.sh
    scripts/test.sh --ci           also lint, the other tests of the server and the clients, stored data and a rolling upgrade
    scripts/test.sh --release      everything, fully optimized and with debug symbols; also: --all

    --only NAME[,NAME]    only these suites or tiers, such as a part of --release
    --list                print what would run, and stop
    --preset NAME         use the build of dev, asan or tsan; a sanitizer runs all unit, simulation and integration tests

Other arguments go to ctest: -R '^tsan-net$' runs one test of any tier, and -j2 runs two tests at a time.

A run ends with the time of each phase, the slowest tests, and all skips. With CI=true, a warning of the compiler fails the
run, and so does a skip unless test/allowed_skips.txt gives its reason.
"""

import argparse
import json
import os
import re
import resource
import signal
import subprocess
import sys
import textwrap
import time
from pathlib import Path
from typing import List, Sequence, Set, Tuple

import test_report
from linting.clang_tidy import read_commands
from testing import tiers
from testing.tiers import Commands, Mistake, Suite

ROOT = Path(__file__).resolve().parent.parent
IS_CI = os.environ.get("CI") == "true"
SANITIZERS = ("asan", "tsan")
SELECTING_OPTION = re.compile(r"-R|-L$|--tests-regex|--label-regex|--rerun-failed")


def parse_arguments() -> Tuple[argparse.Namespace, List[str]]:
    parser = argparse.ArgumentParser(prog="scripts/test.sh", usage=argparse.SUPPRESS, add_help=False, allow_abbrev=False)
    tier = parser.add_mutually_exclusive_group()
    tier.add_argument("--ci", action="store_true")
    tier.add_argument("--release", "--all", action="store_true")
    parser.add_argument("--only", type=lambda text: text.split(","), action="extend")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--preset", choices=("test", "dev", *SANITIZERS), default="test")
    parser.add_argument("-h", "--help", action="store_true")
    return parser.parse_known_args()


class Run:
    """The commands of one run, and their times."""

    def __init__(self, preset: str) -> None:
        self.preset = preset
        self.build = ROOT / "build" / ("release" if preset == "test" else preset)
        self.phases = {"packages": time.time() - float(os.environ.get("CONCLAVE_BEGAN", time.time()))}

    def timed(self, phase: str, command: Sequence[str], check: bool = True, stdout: int | None = None) -> int:
        began = time.monotonic()
        code = subprocess.run(command, cwd=ROOT, check=check, stdout=stdout).returncode
        self.phases[phase] = self.phases.get(phase, 0) + time.monotonic() - began
        return code

    def cmake(self, *arguments: str, stdout: int | None = None) -> None:
        """scripts/start.sh may still be building the shell in the same folder."""
        self.build.mkdir(parents=True, exist_ok=True)
        self.timed("build", ["flock", str(self.build / "lock"), "cmake", *arguments], stdout=stdout)

    def configure(self, is_release: bool) -> None:
        """A full release stays one, as in scripts/start.sh."""
        cache = self.build / "CMakeCache.txt"
        is_release |= cache.exists() and "\nCONCLAVE_QUICK_BUILD:BOOL=OFF" in cache.read_text(encoding="utf-8")
        self.cmake("--preset", "release" if is_release and self.preset == "test" else self.preset,
                   *(["-DCONCLAVE_WARNINGS_AS_ERRORS=ON"] if IS_CI else []), stdout=subprocess.DEVNULL)

    def known_tests(self, options: Sequence[str] = ()) -> Commands:
        listed = subprocess.run(["ctest", "--preset", self.preset, "--show-only=json-v1", *options], cwd=ROOT, check=True,
                                stdout=subprocess.PIPE, text=True).stdout
        return {test["name"]: "\0".join(test.get("command", ())) for test in json.loads(listed)["tests"]}


def choose_suites(arguments: argparse.Namespace, for_ctest: Sequence[str], suites: Sequence[Suite]) -> List[Suite]:
    if arguments.only:
        return tiers.named(suites, arguments.only)
    if arguments.release or any(SELECTING_OPTION.match(word) for word in for_ctest):
        return tiers.up_to(suites, "release")
    return tiers.up_to(suites, "ci" if arguments.ci else "quick")


def prepare(run: Run, is_release: bool, suites: Sequence[Suite], selected: Set[str]) -> None:
    """Installs and builds what the selected tests need. All suites use the programs of the quick tier."""
    used = [suite for suite in suites if selected.intersection(suite.tests)]
    run.timed("packages", ["scripts/install-dependencies.sh", *sorted({each for suite in used for each in suite.packages})])
    run.configure(is_release)  # finds the new packages
    programs = {each for suite in suites if suite in used or suite.tier == "quick" for each in suite.programs}
    programs.update(test for test in selected if test.startswith("unit-"))
    run.cmake("--build", "--preset", run.preset, "--target", *sorted(programs))


def describe(suites: Sequence[Suite], tests: Set[str]) -> List[str]:
    """One paragraph for each suite that has some of the tests."""
    lines = []
    for suite in suites:
        if names := [test for test in suite.tests if test in tests]:
            text = f"{suite.name} (tier {suite.tier}): {' '.join(names)}"
            lines += textwrap.wrap(text, 118, subsequent_indent="    ", break_on_hyphens=False)
    return lines


def test(arguments: argparse.Namespace, for_ctest: List[str]) -> int:
    run = Run(arguments.preset)
    suites = tiers.read_suites(ROOT)
    run.configure(arguments.release and not arguments.list)
    commands = run.known_tests()
    if arguments.preset in SANITIZERS:  # their builds have only some of the tests
        for_ctest = ["--label-regex", "^(unit|simulation|integration)$", *for_ctest]
    elif gaps := list(tiers.gaps_of_table(ROOT, suites, commands, read_commands(ROOT, run.build))):
        raise Mistake("\n".join(gaps))

    selected = {test for suite in choose_suites(arguments, for_ctest, suites) for test in suite.tests}
    selected &= run.known_tests(for_ctest).keys()
    if not selected:
        raise Mistake(f"the arguments select no test; {tiers.TABLE} lists the tests")
    if arguments.list:
        test_report.show("Would run", describe(suites, selected))
        return 0

    prepare(run, arguments.release, suites, selected)
    results = run.build / "results.xml"
    results.unlink(missing_ok=True)
    code = run.timed("tests", ["ctest", "--preset", run.preset, "--no-tests=error", "--output-junit", str(results),
                               "--test-output-size-passed", "10000000", *for_ctest,
                               "--tests-regex", f"^({'|'.join(sorted(selected))})$"], check=False)
    if not results.exists():  # ctest -N writes none
        return code
    test_report.show("Suites that did not run", textwrap.wrap(
        " ".join(suite.name for suite in suites if not selected.intersection(suite.tests)), 118, break_on_hyphens=False))
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"\nProcessor time: {(usage.ru_utime + usage.ru_stime) / 60:.0f} minutes")
    allowed = ROOT / "test/allowed_skips.txt" if IS_CI else None
    return max(code, test_report.report(results, list(run.phases.items()), allowed))


def main() -> int:
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # --list | head
    arguments, for_ctest = parse_arguments()
    if arguments.help:
        print(__doc__, end="")
        return 0
    try:
        tiers.check_ctest_arguments(for_ctest)
        return test(arguments, for_ctest)
    except Mistake as mistake:
        print(textwrap.indent(str(mistake), "scripts/test.sh: "), file=sys.stderr)
        return 2
    except subprocess.CalledProcessError as failure:
        print(f"scripts/test.sh: no test has run, because this command failed: {' '.join(failure.cmd)}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
