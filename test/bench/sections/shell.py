"""The shell's commands on subtrees of many small znodes and of few large ones. The copies keep modes and counters."""

import subprocess
import time
from collections.abc import Iterator

from comparison.figures import ZNODES, Figure
from comparison.lab import Lab, Report

# The number of znodes, and the bytes of each.
TREES = {"50,000 × 37 B": (50_000, 37), "300 × 300 kB": (300, 300_000)}


def measure(lab: Lab) -> Iterator[Figure]:
    file = str(lab.directory / "subtree.json")
    for column, (count, size) in TREES.items():
        with lab.running(ZNODES) as server:
            server.fill(lab.scaled(count), "/from", size)

            def seconds_of(*command: str) -> float:
                began = time.monotonic()
                subprocess.run([lab.programs / "conclave", "-s", f"127.0.0.1:{server.members[0].client_port}", *command],
                               check=True, stdout=subprocess.DEVNULL)
                return time.monotonic() - began

            def run() -> Report:
                report = {"ls -R": seconds_of("ls", "-R", "/from"), "export": seconds_of("export", "/from", file),
                          "import": seconds_of("import", "/imported", file), "diff": seconds_of("diff", "/from", "/imported"),
                          "cp -r": seconds_of("cp", "-r", "/from", "/copied"), "mv": seconds_of("mv", "/copied", "/moved"),
                          "rm -r": seconds_of("rm", "-r", "/moved")}
                seconds_of("rm", "-r", "/imported")
                return report

            yield from (Figure(f"`{name}`", "", column, seconds, "s") for name, seconds in lab.median(run).items())
