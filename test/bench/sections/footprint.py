"""The cost of an idle server, and of clients that wait."""

import signal
import time
from collections.abc import Iterator

from comparison import processes
from comparison.ensembles import Ensemble
from comparison.figures import KEYS, Figure
from comparison.lab import SYSTEMS, Lab, Report, seconds_to_serve


def measure_system(lab: Lab, system: str, server: Ensemble) -> Iterator[Figure]:
    member, count = server.members[0], lab.scaled(10_000)

    def restart() -> Report:
        member.end(signal.SIGTERM)
        return {"ms": 1000 * seconds_to_serve(server, member, "/ready")}

    yield Figure("an empty server", "first answer after a start", system, lab.median(restart)["ms"], "ms")
    time.sleep(lab.seconds)
    yield Figure("an empty server", "resident memory", system, processes.resident_kb(member.process.pid)["VmRSS"] / 1024, "MiB")
    if server.has_keys:
        subject = f"{count:,} watches on one connection"
        report = server.run("--operation", "etcd-watch", "--nodes", count, "--seconds", lab.seconds)
        yield Figure(subject, "resident memory", system, report["watches_rss_kb"] / 1024, "MiB")
        yield Figure(subject, "last event of a Put", system, report["last_event_us_p50"] / 1000, "ms")
    else:
        server.run("--operation", "connect-idle", "--connections", 100, "--seconds", 1)  # some memory is allocated only once
        report = server.run("--operation", "connect-idle", "--connections", count, "--seconds", lab.seconds)
        yield Figure(f"{count:,} idle sessions", "resident memory of each", system, report["session_rss_kb"], "KiB")
    if system == KEYS:
        report = server.run("--operation", "etcd-lock", "--root", "/lock", "--nodes", count, "--seconds", lab.seconds)
        yield Figure(f"{count:,} waiters for one lock", "hand-overs", system, report["operations_per_second"], "/s")


def measure(lab: Lab) -> Iterator[Figure]:
    for system in SYSTEMS:
        with lab.running(system) as server:
            yield from measure_system(lab, system, server)
