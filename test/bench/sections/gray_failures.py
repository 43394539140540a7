"""Three servers, some of which are alive but sick, as real clients see them.

A seccomp filter delays each fsync and fdatasync of a slow server. For etcd, the delays are accurate only on Linux 5.19 or newer.
The clients are Go's clientv3 and kazoo, which know all servers, and start 20 calls per second without awaiting earlier ones.

    hung_disk      Full service means that every write, read and watch event completes within 1 s. The time ends with the first
                   write that started after the last miss. "Not reached" means a miss in the last 5 s of the 30 s.
    slow_leader    The median latency over 5 s of a client that knows only the server that the row names.
    slow_election  All disks become slow 5 s before the leader is killed. The outage ends with the first successful later write.
    catch_up       Counts the calls that miss a deadline of 3 s until a lagging member answers.
    full_load      Counts the elections, by epoch or Raft term, during 20 runs of writes at 64 × 16.
"""

import asyncio
import contextlib
import math
import signal
import time
from collections.abc import Iterator

from comparison.ensembles import SIZE, Ensemble, Member, Site, path_of_last_node
from comparison.figures import KEYS, Figure
from comparison.lab import FLOOD, Lab, Report, seconds_to_serve
from comparison.probes import median_write_ms, probing, seconds_to_full_service, seconds_to_write
from fairness.systems import epoch_of
from harness.faults.distance import Distance
from harness.faults.slow_disks import SlowDisk
from sections.distance import at_a_distance

OBSERVATION_S = 30
SETTLING_S = 15
SAMPLE_S = 5
LOAD_S = 600
LOAD_RUN_COUNT = 20


@contextlib.contextmanager
def running_on_slow_disks(lab: Lab, system: str) -> Iterator[tuple[Ensemble, dict[Member, SlowDisk]]]:
    disks = [SlowDisk(lab.directory, index) for index in range(SIZE)]
    with lab.running(system, sites=[Site(launcher=each.launcher) for each in disks]) as servers:
        yield servers, dict(zip(servers.members, disks))


def hung_disk(lab: Lab, system: str) -> Iterator[Figure]:
    def run() -> Report:
        with (
            running_on_slow_disks(lab, system) as (servers, disks),
            probing(servers, servers.members, deadline_s=1, reads=True) as of_all,
            probing(servers, servers.followers(), deadline_s=1, reads=True) as of_others,
        ):
            time.sleep(SAMPLE_S)
            disks[servers.leader()].hang()
            period = time.time(), time.time() + OBSERVATION_S
            probes = {"time until full service": of_all, "for a client that knows only the other two": of_others}
            return {name: seconds_to_full_service(each.await_calls(*period), *period) for name, each in probes.items()}

    for quantity, seconds in lab.median(run).items():
        yield Figure("the leader's disk hangs", quantity, system, seconds, "s")


def slow_leader(lab: Lab, system: str) -> Iterator[Figure]:
    with running_on_slow_disks(lab, system) as (servers, disks), contextlib.ExitStack() as stack:
        lab.warm_up(servers)
        probes = {each: stack.enter_context(probing(servers, [each], deadline_s=5)) for each in servers.members}
        time.sleep(SAMPLE_S + 1)
        slow, slowed_at = servers.leader(), time.time()
        disks[slow].delay_syncs(600)
        time.sleep(SETTLING_S)
        follower = next(each for each in servers.followers() if each is not slow)
        for quantity, member, since in (
            (f"write at the current leader after {SETTLING_S} s", servers.leader(), slowed_at + SETTLING_S),
            ("write at the slow server", slow, slowed_at + SETTLING_S),
            ("write at a healthy follower", follower, slowed_at + SETTLING_S),
            ("write at the leader before the fault", slow, slowed_at - SAMPLE_S),
        ):
            latency_ms = median_write_ms(probes[member].await_calls(since, since + SAMPLE_S))
            yield Figure("the leader's fsync takes 600 ms", quantity, system, latency_ms, "ms")


def slow_election(lab: Lab, system: str) -> Iterator[Figure]:
    def run() -> Report:
        with running_on_slow_disks(lab, system) as (servers, disks), probing(servers, servers.members, OBSERVATION_S) as probe:
            time.sleep(SAMPLE_S)
            for disk in disks.values():
                disk.delay_syncs(800)
            time.sleep(SAMPLE_S)
            servers.leader().end(signal.SIGKILL)
            killed_at = time.time()
            while math.isinf(seconds_to_write(probe.calls, killed_at)) and time.time() < killed_at + OBSERVATION_S:
                time.sleep(0.1)
            return {"outage": seconds_to_write(probe.calls, killed_at)}

    yield Figure("leader killed while every fsync takes 800 ms", "write outage", system, lab.median(run)["outage"], "s")


def restart_behind_slow_link(lab: Lab, system: str, servers: Ensemble, links: Distance) -> Iterator[Figure]:
    follower, count = servers.followers()[0], lab.scaled(6000)
    follower.end(signal.SIGKILL)
    servers.fill(count, payload=2000)
    servers.fill(1, "/last")
    links.bits_per_second = 8e6
    # The probe starts this late so that gRPC's reconnection backoff does not keep it away from the member.
    with probing(servers, servers.members, deadline_s=3, reads=True) as probe:
        began = time.time()
        seconds = seconds_to_serve(servers, follower, path_of_last_node(1, "/last"))
        failures = [not each.is_ok for each in probe.await_calls(began, began + seconds) if each.kind != "event"]
    yield Figure(f"a member catches up on {count / 500:g} MB at 8 Mbit/s", "calls that fail", system,
                 100 * sum(failures) / len(failures), "%")


def catch_up(lab: Lab, system: str) -> Iterator[Figure]:
    if system in ("etcd", KEYS):  # ZooKeeper clients do not balance their calls
        yield from at_a_distance(lab, system, restart_behind_slow_link)


def compact(servers: Ensemble) -> None:
    async def request() -> None:
        with contextlib.closing(await servers.connect(servers.members[0])) as client:
            status = await client.call("/v3/maintenance/status", {})
            await client.call("/v3/kv/compaction", {"revision": status["header"]["revision"]})

    asyncio.run(request())


def full_load(lab: Lab, system: str) -> Iterator[Figure]:
    seconds, run_count, failure_count = lab.scaled(LOAD_S), lab.scaled(LOAD_RUN_COUNT), 0
    with lab.running(system, SIZE) as servers:
        servers.fill(1000)
        first_epoch = epoch_of(servers)
        for _ in range(run_count):
            try:
                servers.run("--operation", servers.write_operation, *FLOOD, "--nodes", 1000, "--skip-load",
                            "--warm-up", 0, "--seconds", seconds / run_count)
                if servers.has_keys:
                    compact(servers)  # the history would exceed the quota
            except (SystemExit, OSError) as failure:  # an election can end a run, and must still be counted
                print(f"{system} failed under full load: {failure}", flush=True)
                failure_count += 1
                servers.await_service(servers.members)
        subject = f"{seconds / 60:.2g} minutes of full load on healthy servers"
        yield Figure(subject, "elections", system, epoch_of(servers) - first_epoch, "")
        yield Figure(subject, "runs that ended with an error", system, failure_count, "")


ROWS = {each.__name__: each for each in (hung_disk, slow_leader, slow_election, catch_up, full_load)}


def measure(lab: Lab) -> Iterator[Figure]:
    for row in lab.rows or ROWS:
        for system in lab.systems:
            yield from ROWS[row](lab, system)
