"""The cost of tenants: idle ones, many light ones beside as many etcd clusters, and a neighbor that floods."""

import contextlib
import dataclasses
import statistics
import subprocess
import time
import urllib.request
from collections.abc import Iterator, Sequence

from comparison import processes
from comparison.bench import Bench
from comparison.ensembles import SIZE, ConclaveEnsemble, Ensemble, Member
from comparison.figures import KEYS, ZNODES, Figure
from comparison.lab import FLOOD, Lab
from comparison.open_loop import run_workload
from comparison.servers import free_port

TEAM_COUNT, ETCD_CLUSTER_COUNT, IDLE_COUNT = 50, 5, 1000
# The options of the flood after its operation, and whether it reads. The large writes come last, because the file system
# keeps trimming their log afterwards, which would count against the next flood.
FLOODS = {
    "small writes": (FLOOD, False),
    "small reads": (FLOOD, True),
    "reads of 500 kB": (("--connections", "16", "--payload", "500000", "--nodes", "16"), True),
    "writes of 500 kB": (("--connections", "16", "--payload", "500000", "--nodes", "16"), False),
}


class SharedEnsemble(ConclaveEnsemble):
    """Each of the first tenants has both ports on every server."""

    def __init__(self, lab: Lab, port_count: int) -> None:
        super().__init__(Bench(lab.programs / "conclave-bench"), lab.directory / "servers", lab.programs / "conclaved")
        self.ports = {(tenant, has_keys, number): free_port()
                      for tenant in range(port_count) for has_keys in (False, True) for number in range(1, SIZE + 1)}

    def configure(self, member: Member) -> None:
        super().configure(member)
        with open(member.directory / "zoo.cfg", "a", encoding="ascii") as configuration:
            configuration.writelines(f"tenant.t{tenant}.{'etcd.' * has_keys}clientPort={port}\n"
                                     for (tenant, has_keys, number), port in self.ports.items() if number == member.number)

    def addresses(self, tenant: int, has_keys: bool) -> list[str]:
        return [f"127.0.0.1:{self.ports[tenant, has_keys, each.number]}" for each in self.members]

    def create_tenants(self, count: int) -> None:
        leader = self.leader() if len(self.members) > 1 else self.members[0]
        token = (leader.directory / "data/admin-token").read_text(encoding="ascii").strip()
        for tenant in range(count):
            request = urllib.request.Request(f"http://127.0.0.1:{leader.admin_port}/v1/tenants/t{tenant}",
                                             b'{"bytes": 8589934592}',
                                             {"Authorization": f"Bearer {token}"})
            urllib.request.urlopen(request).close()


@contextlib.contextmanager
def shared(lab: Lab, port_count: int, size: int = SIZE) -> Iterator[SharedEnsemble]:
    servers = SharedEnsemble(lab, port_count)
    try:
        servers.start_fresh(size)
        yield servers
    finally:
        servers.stop()


def cost(clusters: Sequence[Ensemble], seconds: float) -> tuple[float, float, float]:
    """Of all servers: the percentage of a core in that time, and then the MiB of resident memory and of the heap."""
    pids = [each.process.pid for servers in clusters for each in servers.members]
    before = sum(map(processes.cpu_seconds, pids))
    time.sleep(seconds)
    cpu = 100 * (sum(map(processes.cpu_seconds, pids)) - before) / seconds
    resident, heap = (sum(processes.resident_kb(each)[part] for each in pids) / 1024 for part in ("VmRSS", "RssAnon"))
    return cpu, resident, heap


def idle_tenants(lab: Lab) -> Iterator[Figure]:
    count, seconds = lab.scaled(IDLE_COUNT), lab.scaled(60)
    with shared(lab, 0) as servers:
        cpu_before, memory_before, _ = cost([servers], seconds)
        servers.create_tenants(count)
        cpu, memory, _ = cost([servers], seconds)
    yield Figure("no tenants", "CPU", KEYS, cpu_before, "%")
    yield Figure(f"{count:,} idle tenants", "CPU", KEYS, cpu, "%")
    yield Figure(f"{count:,} idle tenants", "memory per tenant and server", KEYS, (memory - memory_before) * 1049 / count / SIZE,
                 "kB")


def team_figures(lab: Lab, system: str, clusters: Sequence[Ensemble], teams: Sequence[Sequence[str]]) -> Iterator[Figure]:
    """Each team has the addresses of its servers. The cost is scaled to all teams."""
    with contextlib.ExitStack() as stack:
        loads = [stack.enter_context(contextlib.closing(run_workload(
            lab.programs, "key-writes", each, "--rate", 20, "--payload", 500, "--warm-up", 0, "--seconds", 3600,
            "--interval", 60))) for each in teams]
        for each in loads:
            next(each)  # it has created its keys
        time.sleep(lab.scaled(30))
        cpu, resident, heap = cost(clusters, lab.scaled(30))
    for quantity, value, unit in ("CPU", cpu, "%"), ("resident memory", resident, "MiB"), ("heap", heap, "MiB"):
        yield Figure(f"{TEAM_COUNT} teams with 20 puts/s each", quantity, system, value * TEAM_COUNT / len(teams), unit)


def light_teams(lab: Lab) -> Iterator[Figure]:
    with contextlib.ExitStack() as stack:
        labs = [dataclasses.replace(lab, directory=lab.directory / str(each)) for each in range(ETCD_CLUSTER_COUNT)]
        clusters = [stack.enter_context(each.running("etcd", SIZE)) for each in labs]
        yield from team_figures(lab, "etcd", clusters,
                                [[f"127.0.0.1:{each.client_port}" for each in one.members] for one in clusters])
    with shared(lab, TEAM_COUNT) as servers:
        servers.create_tenants(TEAM_COUNT)
        yield from team_figures(lab, KEYS, [servers], [servers.addresses(each, True) for each in range(TEAM_COUNT)])


def neighbor_p99(lab: Lab, servers: SharedEnsemble, tenant: int, has_keys: bool) -> float:
    """The tenant must be empty."""
    lines = run_workload(lab.programs, "key-writes" if has_keys else "znode-writes", servers.addresses(tenant, has_keys),
                         "--rate", 200, "--payload", 500, "--warm-up", 2, "--seconds", 2 * lab.seconds, "--runs", lab.repeat)
    return statistics.median(each["write_ms_p99"] for each in lines if each["line"] == "total")


def floods(lab: Lab, size: int = 1) -> Iterator[Figure]:
    quantity = "write p99, " + ("one server" if size == 1 else "three servers")
    for system, has_keys, operations in (ZNODES, False, ("set", "get")), (KEYS, True, ("etcd-put", "etcd-range")):
        with shared(lab, 1 + 2 * len(FLOODS), size) as servers:
            servers.create_tenants(1 + 2 * len(FLOODS))
            yield Figure("no flood", quantity, system, neighbor_p99(lab, servers, 0, has_keys), "ms")
            for tenant, (label, (options, reads)) in enumerate(FLOODS.items(), 1):
                with subprocess.Popen([lab.programs / "conclave-bench", "--servers",
                                       ",".join(servers.addresses(tenant, has_keys)),
                                       "--operation", operations[reads], *options, "--seconds", "3600"]) as flood:
                    p99 = neighbor_p99(lab, servers, len(FLOODS) + tenant, has_keys)
                    has_failed = flood.poll() is not None
                    flood.kill()
                if has_failed:
                    raise SystemExit(f"the flood with {label} has ended early")
                yield Figure(f"flood of {label}", quantity, system, p99, "ms")


def measure(lab: Lab) -> Iterator[Figure]:
    yield from idle_tenants(lab)
    yield from light_teams(lab)
    yield from floods(lab)
    yield from floods(lab, SIZE)
