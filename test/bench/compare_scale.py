#!/usr/bin/python3
"""Measures each system with few and with many znodes or keys, and prints a Markdown table. Requests are
uniform over all of them. Run it from the top of the repository; nothing else should run."""

import argparse
import os
import pathlib
import subprocess
import sys
from collections.abc import Sequence

from comparison import ensemble_comparison
from comparison.arguments import add_common, names
from comparison.bench import Bench
from comparison.ensemble_table import Row
from comparison.ensembles import ConclaveEnsemble, Ensemble, EtcdEnsemble, ZooKeeperEnsemble
from comparison.etcd_servers import ConclaveForEtcdClients
from comparison.heaps import largest_heaps_kb
from comparison.measurements import median_of, prefixed

Figures = dict[str, float]
LOAD = ("--connections", "64", "--pipeline", "16", "--skip-load")


def rows_of(size: int) -> list[Row]:
    return [
        Row(f"{size:,}: CPU per read", f"{size}_read_server_cpu_us_per_operation", "µs"),
        Row("— share of the data in the page cache", f"{size}_read_cached", "%", 100),
        Row("— CPU per write", f"{size}_write_server_cpu_us_per_operation", "µs"),
        Row("— writes", f"{size}_write_operations_per_second", "/s"),
        Row("— bytes to disk per write", f"{size}_write_disk_bytes", "B"),
        Row("— largest heap", f"{size}_write_heap_kb", "MB", 1 / 1024),
    ]


def written_bytes(directory: pathlib.Path) -> int:
    """Of the whole device. The count of a process includes clean pages that the kernel keeps together with changed ones."""
    device = directory.stat().st_dev
    fields = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text(encoding="ascii").split()
    return int(fields[6]) * 512


def cached_share(directory: pathlib.Path) -> float:
    """Of the database file. ZooKeeper has none, and keeps all data in its heap."""
    for file in (*directory.rglob("data.mdb"), *directory.rglob("db")):
        shown = subprocess.run(["fincore", "--bytes", "--noheadings", "--output", "RES,SIZE", file],
                               check=True, capture_output=True, text=True)
        cached, size = map(int, shown.stdout.split())
        return min(1, cached / size)
    return 1


def run_load(server: Ensemble, *arguments: str) -> Figures:
    member = server.members[0]
    before = written_bytes(member.directory)
    with largest_heaps_kb(*(each.process.pid for each in server.members)) as heaps:
        figures: Figures = server.run(*LOAD, *arguments)
    disk_bytes = (written_bytes(member.directory) - before) / figures["operations"]
    return {**figures, "disk_bytes": disk_bytes, "heap_kb": max(heaps.values()), "cached": cached_share(member.directory)}


def measure_size(server: Ensemble, size: int, settings: argparse.Namespace) -> Figures:
    load, read, write = ("load", "get", "set") if server.load_operation == "set" else ("etcd-load", "etcd-range", "etcd-put")
    nodes = ("--nodes", str(size), "--payload", str(settings.payload))
    server.start_fresh(settings.servers)
    server.run("--operation", load, "--connections", "16", "--pipeline", "64", *nodes)
    figures = {}
    for name, operation in (("read", read), ("write", write)):
        timed = ("--operation", operation, *nodes, "--seconds")
        run_load(server, *timed, str(settings.warm_up))
        if name == "write":
            # Work that a store puts off must be part of the measurement.
            run_load(server, *timed, str(settings.saturation), "--operations", str(size))
        runs = [run_load(server, *timed, str(settings.seconds)) for _ in range(settings.repeat)]
        figures.update(prefixed(name, median_of(runs)))
    return figures


def measure(server: Ensemble, settings: argparse.Namespace) -> Figures:
    figures = {}
    for size in settings.sizes:
        print(f"{size:,}", file=sys.stderr)
        figures.update(prefixed(str(size), measure_size(server, size, settings)))
        server.stop()
        os.sync()
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add_common(parser, warm_up=5, seconds=10, repeat=3)
    parser.add_argument("--data", choices=("znodes", "keys"), default="znodes", help="default: %(default)s")
    parser.add_argument("--systems", type=names(("peer", "conclave")), default=["peer", "conclave"],
                        help="measure only some: peer,conclave. The peer is ZooKeeper or etcd")
    parser.add_argument("--sizes", type=lambda text: [int(each) for each in text.split(",")], default=[10_000, 1_000_000],
                        help="numbers of znodes or keys (default: 10000,1000000)")
    parser.add_argument("--servers", type=int, default=1, help="CPU time and bytes are those of all (default: %(default)s)")
    parser.add_argument("--payload", type=int, default=100, help="bytes of a value (default: %(default)s)")
    parser.add_argument("--saturation", type=float, default=120,
                        help="writes are measured after as many as there are rows, or so many seconds (default: %(default)s)")
    parser.add_argument("--etcd", default="etcd", help="the program (default: %(default)s)")
    settings = parser.parse_args()

    def make(bench: Bench, directory: pathlib.Path) -> Sequence[Ensemble]:
        has_keys = settings.data == "keys"
        makers = {
            "peer": lambda: EtcdEnsemble(bench, directory / "peer", settings.etcd) if has_keys
            else ZooKeeperEnsemble(bench, directory / "peer"),
            "conclave": lambda: (ConclaveForEtcdClients if has_keys else ConclaveEnsemble)(
                bench, directory / "conclave", settings.conclaved),
        }
        return [makers[name]() for name in settings.systems]

    title = f"{settings.data} of {settings.payload} bytes, 64 connections × 16 in flight, servers: {settings.servers}"
    ensemble_comparison.run(settings, make, measure, title=title, rows=[row for size in settings.sizes for row in rows_of(size)])


if __name__ == "__main__":
    main()
