"""Open-loop workloads at the rates and sizes of production, for long enough to include the background work."""

import contextlib
import json
import statistics
import sys
from collections.abc import Iterator
from typing import NamedTuple

from comparison import machine, processes
from comparison.disk_limit import disk_limit
from comparison.ensembles import SIZE, Ensemble, Site
from comparison.figures import KEYS, OVER_TIME, ZNODES, Figure
from comparison.lab import FLOOD, Lab
from comparison.open_loop import Line, run_workload
from harness.certificates import Authority

P50, P99, P999, READ_P99 = "write p50", "write p99", "write p99.9", "read p99"
CPU_PER_WRITE, CPU, DISK = "CPU per write", "CPU", "disk bytes per write and server"


class Workload(NamedTuple):
    subject: str
    for_znodes: str  # the name in bench-production; empty if the workload has no such form
    for_keys: str
    rate: int
    quantities: tuple[str, ...]
    seconds: int = 30  # of each run
    payload: int = 4500
    has_tls: bool = False
    has_cloud_disk: bool = False


WRITES = Workload("1,000 writes/s of 4.5 kB", "znode-writes", "key-writes", 1000, (P50, P99, P999, CPU_PER_WRITE, DISK))
MIXED = (P99, READ_P99, CPU, DISK)
ROWS = {
    "writes": WRITES,
    "small_writes": WRITES._replace(subject="200 writes/s of 500 B", rate=200, quantities=(P99, CPU_PER_WRITE), seconds=10,
                                    payload=500),
    "kubernetes": Workload("Kubernetes", "", "kubernetes", 500, MIXED, has_tls=True, has_cloud_disk=True),
    "applications": Workload("ZooKeeper applications", "applications", "", 2000, MIXED, has_cloud_disk=True),
}


class Usage(NamedTuple):
    """The resources that the servers have used since they started."""

    cpu_seconds: float
    disk_bytes: int


def figures_of(workload: Workload, system: str, total: Line, before: Usage, after: Usage) -> Iterator[Figure]:
    """Of one run."""
    print(f"  {json.dumps(total)}", file=sys.stderr, flush=True)
    if total["wrong_answers"] or total["errors"]:
        raise SystemExit(f"{system} has given {total['wrong_answers']} wrong answers and {total['errors']} errors")
    cpu_seconds, count = after.cpu_seconds - before.cpu_seconds, total["write_count"]
    values = {P50: (total["write_ms_p50"], "ms"), P99: (total["write_ms_p99"], "ms"), P999: (total["write_ms_p999"], "ms"),
              READ_P99: (total.get("read_ms_p99"), "ms"), CPU_PER_WRITE: (1e6 * cpu_seconds / count, "µs"),
              CPU: (100 * cpu_seconds / total["second"], "%"),
              DISK: ((after.disk_bytes - before.disk_bytes) / count / SIZE / 1000, "kB")}
    yield from (Figure(workload.subject, each, system, *values[each]) for each in workload.quantities)


def reach_steady_state(lab: Lab, system: str, servers: Ensemble) -> None:
    """Conclave recycles the segments of its log only after it has written as much as it retains."""
    lab.warm_up(servers)
    if system in (ZNODES, KEYS):
        # Znodes leave no history behind.
        servers.bench.run("--servers", f"127.0.0.1:{servers.leader().session_port}", "--operation", "set", *FLOOD,
                          "--root", "/warm", "--payload", 4500, "--seconds", 600, "--operations", lab.scaled(160_000))


def measure_servers(lab: Lab, workload: Workload, system: str, servers: Ensemble, *arguments: object) -> Iterator[Figure]:
    addresses = [f"{each.site.client_host}:{each.tls_port if workload.has_tls else each.client_port}" for each in servers.members]
    runs: list[list[Figure]] = []
    usage: list[Usage] = []  # at the start, and after each second
    seconds = lab.scaled(workload.seconds)
    reach_steady_state(lab, system, servers)
    for line in run_workload(lab.programs, workload.for_keys if servers.has_keys else workload.for_znodes, addresses,
                             "--rate", workload.rate, "--payload", workload.payload, "--warm-up", lab.scaled(10),
                             "--seconds", seconds, "--runs", lab.repeat, *arguments):
        if line["line"] == "total":
            runs.append(list(figures_of(workload, system, line, usage[-1 - seconds], usage[-1])))
            continue
        usage.append(Usage(sum(processes.cpu_seconds(each.process.pid) for each in servers.members),
                           machine.written_bytes(lab.directory)))
        if workload is WRITES and line["line"] == "interval":
            yield Figure(OVER_TIME, f"{line['second']:g}", system, line.get("write_ms_p99", float("nan")), "ms")
    for cells in zip(*runs):
        yield cells[0]._replace(value=statistics.median(each.value for each in cells))


def measure_cell(lab: Lab, workload: Workload, system: str) -> Iterator[Figure]:
    with contextlib.ExitStack() as stack:
        sites, arguments = [Site()] * SIZE, []
        if workload.has_cloud_disk:
            sites = [Site(launcher=stack.enter_context(disk_limit(str(number), lab.directory))) for number in range(SIZE)]
        if workload.has_tls:
            authority = Authority(lab.directory / "tls")
            key_file, arguments = authority.issue("server") + ".pem", ["--cacert", authority.certificate]
            sites = [each._replace(key_file=key_file) for each in sites]
        servers = stack.enter_context(lab.running(system, SIZE, sites))
        yield from measure_servers(lab, workload, system, servers, *arguments)


def measure(lab: Lab) -> Iterator[Figure]:
    for workload in (ROWS[each] for each in lab.rows or ROWS):
        for system in lab.systems:
            if workload.for_keys if system in ("etcd", KEYS) else workload.for_znodes:
                yield from measure_cell(lab, workload, system)
