#!/usr/bin/python3
"""Measures ZooKeeper, etcd and Conclave with clients that have one or few requests in flight, and prints a Markdown
table of the figures with their goals. Run it from the top of the repository; nothing else should run."""

import argparse
from typing import NamedTuple

from comparison import ensemble_comparison
from comparison.arguments import add_common, names
from comparison.ensemble_measurements import TREE
from comparison.ensemble_table import Bound, Row
from comparison.ensembles import ConclaveEnsemble, Ensemble, EtcdEnsemble, ZooKeeperEnsemble
from comparison.measurements import median_of, prefixed


class Load(NamedTuple):
    label: str
    servers: int
    connections: int
    goals: dict[str, int]  # ZooKeeper's figure divided by Conclave's
    pipeline: int = 1
    operation: str = ""  # empty: the durable write of each system; others exist only in ZooKeeper's protocol


LOADS = {
    "one-1": Load("one server, durable write, 1 × 1", 1, 1, {"cpu": 4}),
    "one-64": Load("one server, durable write, 64 × 1", 1, 64, {"cpu": 5, "p99": 3}),
    "mixed": Load("one server, 90 % reads and 10 % writes, 64 × 4", 1, 64, {"cpu": 10}, 4, "mixed"),
    "watch": Load("one server, watch event to 1,000 clients that set the watch again", 1, 1000, {"cpu": 6}, 1, "watch"),
    "three-1": Load("three servers, durable write, 1 × 1 at the leader", 3, 1, {"cpu": 4, "p50": 3}),
    "three-64": Load("three servers, durable write, 64 × 1", 3, 64, {"cpu": 6}),
}
SYSTEMS = ("zookeeper", "etcd", "conclave")


def rows_of(name: str, load: Load) -> list[Row]:
    goals = {figure: (Bound("ZooKeeper", 1 / factor),) for figure, factor in load.goals.items()}
    return [
        Row(f"{load.label}: server CPU", f"{name}_server_cpu_us_per_operation", "µs", goals=goals["cpu"]),
        Row("— context switches", f"{name}_server_context_switches_per_operation", ""),
        *(Row(f"— latency {each}", f"{name}_latency_us_{each}", "ms", 1e-3, goals.get(each, ())) for each in ("p50", "p99")),
    ]


def run_load(ensemble: Ensemble, load: Load, seconds: float) -> dict[str, float]:
    members = ensemble.members if load.servers == 1 else [ensemble.leader(), *ensemble.followers()]
    return ensemble.run(
        "--operation", load.operation or ensemble.load_operation, "--connections", str(load.connections),
        "--pipeline", str(load.pipeline), *TREE, "--skip-load", "--seconds", str(seconds), members=members)


def measure(ensemble: Ensemble, settings: argparse.Namespace) -> dict[str, float]:
    figures = {}
    for name in settings.only:
        load = LOADS[name]
        if load.operation and isinstance(ensemble, EtcdEnsemble):
            continue
        if len(ensemble.members) != load.servers:
            ensemble.start_fresh(load.servers)
            ensemble.load_tree(TREE)
        if isinstance(ensemble, ZooKeeperEnsemble):
            # One connection would take minutes to make the JVM compile the code.
            run_load(ensemble, load._replace(connections=max(load.connections, 64)), settings.warm_up)
        figures.update(prefixed(name, median_of([run_load(ensemble, load, settings.seconds) for _ in range(settings.repeat)])))
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add_common(parser, warm_up=10, seconds=3, repeat=3)
    parser.add_argument("--systems", type=names(SYSTEMS), default=SYSTEMS, help=f"measure only some: {','.join(SYSTEMS)}")
    parser.add_argument("--only", type=names(LOADS), default=list(LOADS), help=f"measure only some: {','.join(LOADS)}")
    settings = parser.parse_args()
    makers = {
        "zookeeper": ZooKeeperEnsemble,
        "etcd": EtcdEnsemble,
        "conclave": lambda bench, directory: ConclaveEnsemble(bench, directory, settings.conclaved),
    }
    ensemble_comparison.run(
        settings,
        make=lambda bench, directory: [makers[name](bench, directory / name) for name in settings.systems],
        measure=measure,
        title="connections × requests in flight on each",
        rows=[row for name, load in LOADS.items() for row in rows_of(name, load)],
    )


if __name__ == "__main__":
    main()
