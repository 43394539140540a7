"""Three servers, one of which is killed."""

import signal
from collections.abc import Iterator

from comparison import failover
from comparison.ensembles import Ensemble, path_of_last_node
from comparison.figures import Figure
from comparison.lab import SYSTEMS, Lab, Report, seconds_to_serve


def kill_leader(servers: Ensemble, how: signal.Signals = signal.SIGKILL) -> Report:
    report: Report = failover.measure(servers, how)
    for member in servers.members:
        if not member.is_running():
            member.launch()
    servers.await_service(servers.members)
    return report


def measure_system(lab: Lab, system: str, servers: Ensemble) -> Iterator[Figure]:
    lab.warm_up(servers)
    report = lab.median(lambda: kill_leader(servers))
    yield Figure("leader killed", "write outage", system, report["failover_gap_ms"], "ms")
    yield Figure("leader killed", "connections to the others that ended or were given up", system,
                 report["failover_connections_lost"], "")

    count, follower = lab.scaled(100_000), servers.followers()[0]
    follower.end(signal.SIGKILL)
    servers.fill(count)
    seconds = seconds_to_serve(servers, follower, path_of_last_node(count))
    yield Figure(f"follower {count:,} writes behind", "first answer", system, seconds, "s")

    if system != "etcd":  # its member would have to be removed and added again
        follower.end(signal.SIGKILL)
        follower.wipe()
        seconds = seconds_to_serve(servers, follower, path_of_last_node(count))
        yield Figure("the same with an empty disk", "first answer", system, seconds, "s")


def measure(lab: Lab) -> Iterator[Figure]:
    for system in SYSTEMS:
        with lab.running(system, 3) as servers:
            yield from measure_system(lab, system, servers)
    for system in SYSTEMS:
        with lab.running(system, 3, timeout_ms=200) as servers:
            report = lab.median(lambda: kill_leader(servers, signal.SIGSTOP))
            yield Figure("leader falls silent, with a timeout of 200 ms", "write outage", system, report["failover_gap_ms"], "ms")
