"""Small requests on a small tree, with many and with few in flight."""

from collections.abc import Iterator
from typing import NamedTuple

from comparison.ensembles import Ensemble
from comparison.figures import Figure
from comparison.lab import SYSTEMS, Lab, Report

ENTRY_COUNT = 1000


class Load(NamedTuple):
    servers: int
    name: str
    connections: int
    pipeline: int
    operation: str = ""  # empty: the write of each protocol; others exist only in ZooKeeper's
    payload: int = 100

    @property
    def label(self) -> str:
        return f"{'one server' if self.servers == 1 else 'three servers'}, {self.name}, {self.connections:,} × {self.pipeline}"

    def run(self, servers: Ensemble, seconds: float) -> Report:
        """A single connection goes to the leader."""
        members = servers.members if self.servers == 1 else [servers.leader(), *servers.followers()]
        return servers.run(
            "--operation", self.operation or servers.write_operation, "--connections", self.connections, "--pipeline",
            self.pipeline, "--nodes", ENTRY_COUNT, "--payload", self.payload, "--skip-load", "--seconds", seconds,
            members=members)


# The heaviest load of an operation is first: one connection would take minutes to make the JVM compile the code.
LOADS = (
    Load(1, "writes", 64, 1), Load(1, "90 % reads", 64, 4, "mixed"), Load(1, "watch events", 1000, 1, "watch"),
    Load(3, "writes", 64, 16), Load(3, "writes", 1, 1), Load(3, "writes of 1 KB", 64, 16, payload=1024),
)


def measure_loads(lab: Lab, system: str, servers: Ensemble) -> Iterator[Figure]:
    servers.fill(ENTRY_COUNT)
    # A new JVM gains a third in this time.
    Load(len(servers.members), "writes", 64, 16).run(servers, 2.5 * lab.warm_up_seconds(servers))
    warm = set()
    for load in LOADS:
        if load.servers != len(servers.members) or (load.operation and servers.has_keys):
            continue
        load.run(servers, lab.seconds / 2 if load.operation in warm else lab.warm_up_seconds(servers))
        warm.add(load.operation)
        report = lab.median(lambda: load.run(servers, lab.seconds))
        yield Figure(load.label, "CPU", system, report["server_cpu_us_per_operation"], "µs")
        if load.connections == 1:
            yield Figure(load.label, "p50", system, report["latency_us_p50"] / 1000, "ms")
        else:
            yield Figure(load.label, "rate", system, report["operations_per_second"], "/s")
        if load.pipeline == 1 and not load.operation:
            yield Figure(load.label, "p99", system, report["latency_us_p99"] / 1000, "ms")
        if load.payload > 100:
            yield Figure(load.label, "heap of all", system, report["server_rss_anon_kb"] / 1024, "MiB")


def measure(lab: Lab) -> Iterator[Figure]:
    for size in (1, 3):
        for system in SYSTEMS:
            with lab.running(system, size) as servers:
                yield from measure_loads(lab, system, servers)
