#!/usr/bin/env python3
"""Runs three servers under both production workloads with faults. It fails after a wrong answer, a crash or an outage, and if
memory, descriptors, disk usage or p99 latency rise. scripts/soak-servers.sh builds the programs first.

Each workload runs at half its usual rate. At each interval, a server is frozen, killed, stopped or wiped, or a backup is taken.
The first server is never restarted, so that a leak has time to show. Versions, sequence numbers and zxids soon overflow. A level
has risen if its median in the last quarter exceeds that of the second by 20 %, plus a margin for noise.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import csv
import itertools
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from comparison import pages, processes
from comparison.bench import Bench
from comparison.ensembles import Member, Site
from comparison.etcd_servers import ConclaveForEtcdClients
from comparison.levels import level_of
from comparison.open_loop import Line, run_workload
from harness.certificates import Authority
from harness.zookeeper.near_overflow import INT_MAX, write_snapshot

SAMPLE_S = 5
OUTAGE_MAX_S = 15
LEVEL_MINUTES_MIN = 30  # The log takes a quarter of this to reach its retained size.
# By the last word of a series: a rise that means nothing.
NOISE = {"heap_mib": 8, "descriptors": 20, "disk_mib": 64, "p99_ms": 1}
Samples = dict[str, list[float]]


class SoakedEnsemble(ConclaveForEtcdClients):
    """It starts from counters that overflow early in the run, and its leader begins a new epoch every few minutes."""

    def configure(self, member: Member) -> None:
        super().configure(member)
        with open(member.directory / "zoo.cfg", "a", encoding="ascii") as configuration:
            configuration.write("zxidCounterLimit=20000\n")
        # A version passes from the highest number to the lowest, and later through -1, which means "any".
        versions = {f"/setting-{index:04}": (INT_MAX, -2)[index % 2] - index % 16 // 2 for index in range(10_000)}
        counters = {f"/service-{index:02}": INT_MAX - 10 * index for index in range(100)}
        snapshot = write_snapshot(member.directory, versions, counters)
        subprocess.run([self.program, "import", snapshot, member.directory / "data"], check=True, stdout=subprocess.DEVNULL)


def restart(member: Member, how: signal.Signals, loses_disk: bool = False) -> None:
    member.end(how)
    if loses_disk:
        member.wipe()
    time.sleep(3)
    member.launch()


def freeze(member: Member) -> None:
    member.process.send_signal(signal.SIGSTOP)
    time.sleep(3)
    member.process.send_signal(signal.SIGCONT)


def back_up(servers: SoakedEnsemble, member: Member) -> None:
    target = servers.directory / "backup"
    subprocess.run([servers.program, "backup", "--admin", f"127.0.0.1:{member.admin_port}", target], check=True,
                   stdout=subprocess.DEVNULL)
    shutil.rmtree(target)


def faults(servers: SoakedEnsemble) -> Iterator[tuple[str, Callable[[], None]]]:
    """The first member is never restarted, so that a leak has the whole run to show."""
    for victim in itertools.cycle(servers.members[1:]):
        yield "freeze the leader", lambda: freeze(servers.leader())
        yield f"kill server {victim.number}", lambda: restart(victim, signal.SIGKILL)
        yield "take a backup", lambda: back_up(servers, servers.members[0])
        yield f"empty the disk of server {victim.number}", lambda: restart(victim, signal.SIGKILL, loses_disk=True)
        yield "freeze a follower", lambda: freeze(servers.followers()[0])
        yield f"stop server {victim.number}", lambda: restart(victim, signal.SIGTERM)


def disk_mib(directory: Path) -> float:
    blocks = 0
    for folder, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                blocks += os.stat(os.path.join(folder, name)).st_blocks
    return blocks / 2048


def take_sample(servers: SoakedEnsemble, into: Samples) -> None:
    for each in servers.members:
        if not each.is_running():
            raise SystemExit(f"server {each.number} has ended; see {each.directory}/output.log")
        into[f"server {each.number} heap_mib"].append(processes.resident_kb(each.process.pid)["RssAnon"] / 1024)
        into[f"server {each.number} disk_mib"].append(disk_mib(each.directory / "data"))
    # The clients of a server that fails stay with the others, so only the sum is level.
    into["all descriptors"].append(sum(len(os.listdir(f"/proc/{each.process.pid}/fd")) for each in servers.members))


def inject_faults(servers: SoakedEnsemble, interval_s: float, is_over: Callable[[], bool]) -> Samples:
    samples: Samples = collections.defaultdict(list)
    began = time.monotonic()
    for count, (name, fault) in enumerate(faults(servers), 1):
        while time.monotonic() < began + count * interval_s:
            time.sleep(SAMPLE_S)
            if is_over():
                return samples
            take_sample(servers, samples)
        print(f"{(time.monotonic() - began) / 60:6.1f} min: {name}", flush=True)
        fault()
    return samples


def run(servers: SoakedEnsemble, given: argparse.Namespace, authority: Authority) -> tuple[Samples, dict[str, list[Line]]]:
    common = "--seconds", 60 * given.minutes, "--interval", SAMPLE_S
    workloads = {
        "kubernetes": run_workload(given.programs, "kubernetes", [f"127.0.0.1:{each.tls_port}" for each in servers.members],
                                   "--rate", 250, "--cacert", authority.certificate, "--compaction", 60, *common),
        "applications": run_workload(given.programs, "applications",
                                     [f"127.0.0.1:{each.session_port}" for each in servers.members], "--rate", 1000, *common)}
    with concurrent.futures.ThreadPoolExecutor() as threads:
        for started in [threads.submit(next, each) for each in workloads.values()]:
            started.result()
        lines: dict[str, list[Line]] = {name: [] for name in workloads}
        has_failed = False

        def collect(name: str) -> None:
            with contextlib.closing(workloads[name]) as workload:
                lines[name].extend(itertools.takewhile(lambda _: not has_failed, workload))

        running = [threads.submit(collect, name) for name in workloads]
        try:
            samples = inject_faults(servers, given.fault_interval, lambda: any(each.done() for each in running))
        except BaseException:
            has_failed = True
            raise
        for each in running:
            each.result()
    return samples, lines


def problems_of_workload(name: str, lines: list[Line]) -> Iterator[str]:
    total = lines[-1]
    print(f"{name}: {total['write_count']:,} writes, {total['read_count']:,} reads, {total['errors']:,} errors during faults")
    if total["wrong_answers"]:
        yield f"{name} has got {total['wrong_answers']} wrong answers"
    for is_silent, intervals in itertools.groupby(lines[:-1], lambda each: "write_count" not in each):
        if is_silent and (seconds := SAMPLE_S * len(list(intervals))) >= OUTAGE_MAX_S:
            yield f"{name} could not write for {seconds} s"


def problems_of_levels(samples: Samples) -> Iterator[str]:
    print(f"{'median':28} second quarter  last quarter")
    for name, series in sorted(samples.items()):
        level = level_of(series)
        print(f"{name:28} {level.early:14.1f} {level.late:13.1f}")
        if level.has_risen(NOISE[name.split()[-1]]):
            yield f"{name} has risen from {level.early:.1f} to {level.late:.1f}"


def problems_of_logs(servers: SoakedEnsemble) -> Iterator[str]:
    logs = "".join((each.directory / "output.log").read_text(encoding="utf-8") for each in servers.members)
    for phrase in "sequence numbers of a znode will wrap", "sequence numbers of a znode have wrapped":
        if phrase not in logs:
            yield f'no server has logged "{phrase}"'
    for phrase in "diverged", "damaged":
        if phrase in logs:
            yield f'a server has logged "{phrase}"'


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--minutes", type=float, default=120, help=f"the levels are checked from {LEVEL_MINUTES_MIN} on")
    parser.add_argument("--fault-interval", type=float, default=120, help="seconds between two faults")
    parser.add_argument("--programs", type=Path, default=pages.ROOT / "build/release/bin", help="folder of Conclave's programs")
    parser.add_argument("--directory", default="/var/tmp", help="for the servers' data; must be on a real disk")
    parser.add_argument("--samples", type=Path, help="a CSV file that gets one row for each series")
    return parser.parse_args()


def main() -> None:
    given = arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped then, too
    processes.raise_descriptor_limit(10_000)
    directory = Path(tempfile.mkdtemp(prefix="conclave-soak-", dir=given.directory))
    authority = Authority(directory / "tls")
    servers = SoakedEnsemble(Bench(given.programs / "conclave-bench"), directory / "servers", given.programs / "conclaved")
    try:
        servers.start_fresh(sites=[Site(key_file=authority.issue("server") + ".pem")] * 3)
        samples, lines = run(servers, given, authority)
    finally:
        servers.stop()
    for name, each in lines.items():
        samples[f"{name} write p99_ms"] = [line.get("write_ms_p99", 1000 * SAMPLE_S) for line in each[:-1]]
    if given.samples:
        with open(given.samples, "w", encoding="utf-8", newline="") as file:
            csv.writer(file).writerows((name, *(f"{each:.4g}" for each in series)) for name, series in samples.items())
    problems = [*(each for name in lines for each in problems_of_workload(name, lines[name])), *problems_of_logs(servers),
                *(problems_of_levels(samples) if given.minutes >= LEVEL_MINUTES_MIN else ())]
    if problems:
        sys.exit("\n".join((*problems, f"The soak has failed. The logs and the data stay in {directory}.")))
    shutil.rmtree(directory)
    print("The soak has passed.")


if __name__ == "__main__":
    main()
