"""`conclave tenant load` into three servers, beside a neighbor that writes 200 times a second."""

import contextlib
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from comparison.figures import KEYS, ZNODES, Figure
from comparison.lab import Lab
from comparison.open_loop import run_workload
from sections.tenants import cost, shared


def source_with(lab: Lab, count: int, has_keys: bool) -> Path:
    """The snapshot of a real etcd, or the files of a real ZooKeeper."""
    kept = lab.directory / f"source-{count}-{has_keys}"
    with lab.running("etcd" if has_keys else "ZooKeeper") as servers:
        servers.fill(count)
        if has_keys:
            endpoint = f"--endpoints=127.0.0.1:{servers.members[0].client_port}"
            subprocess.run([lab.etcd.with_name("etcdctl"), endpoint, "snapshot", "save", kept], check=True, stdout=sys.stderr)
        else:
            servers.stop()
            (servers.members[0].directory / "data").rename(kept)
    return kept


def load_figures(lab: Lab, count: int, system: str) -> Iterator[Figure]:
    source = source_with(lab, count, system == KEYS)
    with shared(lab, 1) as servers:
        servers.create_tenants(2)
        with contextlib.closing(run_workload(lab.programs, "znode-writes", servers.addresses(0, False), "--rate", 200,
                                             "--payload", 500,
                                             "--warm-up", 1, "--seconds", 1, "--runs", 3600)) as neighbor:
            next(neighbor)
            began = time.monotonic()
            load = os.spawnv(os.P_NOWAIT, lab.programs / "conclaved",
                             ["conclaved", "load", "t1", str(source), f"--admin=127.0.0.1:{servers.leader().admin_port}"])
            _, status, used = os.wait4(load, 0)
            seconds = time.monotonic() - began
            if status != 0:
                raise SystemExit(f"the load of {source} has failed")
            totals = (each["write_ms_p99"] for each in neighbor if each["line"] == "total")
            p99 = sorted(next(totals) for _ in range(int(seconds) + 1))
        heap = cost([servers], 0.1)[2] / len(servers.members)
    for quantity, value, unit in (("time", seconds, "s"), ("the command's memory", used.ru_maxrss / 1024, "MiB"),
                                  ("heap per server", heap, "MiB"),
                                  ("neighbor's p99, median second", p99[len(p99) // 2], "ms"),
                                  ("worst second", p99[-1], "ms")):
        yield Figure(f"{count:,} entries", quantity, system, value, unit)


def measure(lab: Lab) -> Iterator[Figure]:
    for count in (100_000, 1_000_000):
        for system in (ZNODES, KEYS):
            yield from load_figures(lab, lab.scaled(count), system)
