"""One server with a million entries. Requests are uniform over all of them.

For ten million, which exceed ZooKeeper's heap, pass --scale 10 --systems znodes,keys.
"""

import pathlib
import signal
import subprocess
import sys
from collections.abc import Iterator

from comparison.ensembles import Ensemble, path_of_last_node
from comparison.figures import KEYS, ZNODES, Figure
from comparison.heaps import largest_heaps_kb
from comparison.lab import FLOOD, Lab, Report, seconds_to_serve
from comparison.machine import written_bytes

ENTRY_COUNT = 1_000_000


def read_into_cache(directory: pathlib.Path) -> None:
    """Some machines evict idle pages by themselves. ZooKeeper has no such file: it keeps all data in its heap."""
    for file in (*directory.rglob("data.mdb"), *directory.rglob("db")):
        subprocess.run(["cat", file], check=True, stdout=subprocess.DEVNULL)
        subprocess.run(["fincore", file], check=True, stdout=sys.stderr)


def measure_size(lab: Lab, system: str, server: Ensemble, size: int) -> Iterator[Figure]:
    member, subject = server.members[0], f"{size:,}"

    def run(operation: str, seconds: float, *more: object) -> Report:
        return server.run("--operation", operation, *FLOOD, "--nodes", size, "--skip-load", "--seconds", seconds, *more)

    server.fill(size)
    read_into_cache(member.directory)
    run(server.read_operation, max(lab.seconds, lab.warm_up_seconds(server)))
    reads = lab.median(lambda: run(server.read_operation, lab.seconds))
    yield Figure(subject, "CPU per read", system, reads["server_cpu_us_per_operation"], "µs")

    def write() -> Report:
        before = written_bytes(member.directory)
        report = run(server.write_operation, 2 * lab.seconds)
        return {**report, "bytes": (written_bytes(member.directory) - before) / report["operations"]}

    with largest_heaps_kb(member.process.pid) as heaps:
        run(server.write_operation, lab.warm_up_seconds(server))
        if system in (ZNODES, KEYS):  # it puts off the merging of runs, which must be part of the measurement
            run(server.write_operation, 600, "--operations", size // 2)
        writes = lab.median(write)
    yield Figure(subject, "CPU per write", system, writes["server_cpu_us_per_operation"], "µs")
    yield Figure(subject, "bytes to disk per write", system, writes["bytes"], "B")
    yield Figure(subject, "largest heap", system, heaps[member.process.pid] / 1024, "MiB")
    member.end(signal.SIGKILL)
    yield Figure(subject, "first answer after `kill -9`", system, seconds_to_serve(server, member, path_of_last_node(size)), "s")


def measure(lab: Lab) -> Iterator[Figure]:
    for system in lab.systems:
        with lab.running(system) as server:
            yield from measure_size(lab, system, server, lab.scaled(ENTRY_COUNT))
