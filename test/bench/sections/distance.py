"""Three servers on machines of their own, with a delay or a limited rate between them. Each client is beside its server.

The machines are network namespaces. "Newest read" is a linearizable read of a key, or `sync` and `getData` of a znode.
"""

import asyncio
import concurrent.futures
import contextlib
import ctypes
import signal
import statistics
import time
import types
from collections.abc import Callable, Iterator

from comparison.ensembles import Ensemble, Member, Site, path_of_last_node
from comparison.figures import Figure
from comparison.lab import SYSTEMS, Lab, seconds_to_serve
from harness.faults.distance import Distance
from harness.system.machines import make_machines

CLONE_NEWNET = 0x40000000
CALL_COUNT = 40

Measurement = Callable[[Lab, str, Ensemble, Distance], Iterator[Figure]]


async def median_ms(servers: Ensemble, member: Member, client_count: int, writes: bool) -> float:
    async def call_repeatedly(number: int) -> list[float]:
        client, times = await servers.connect(member), []
        await asyncio.sleep(0.04 * number / client_count)  # so that the clients do not ask at the same instant
        for _ in range(CALL_COUNT):
            began = time.monotonic()
            await (client.write("/ready", bytes(100)) if writes else client.read_newest("/ready"))
            times.append(time.monotonic() - began)
        client.close()
        return times
    return 1000 * statistics.median(sum(await asyncio.gather(*map(call_repeatedly, range(client_count))), []))


def measure_system(lab: Lab, system: str, servers: Ensemble, links: Distance) -> Iterator[Figure]:
    leader, follower = servers.leader(), servers.followers()[0]
    links.round_trip_s = 0.04
    for quantity, member, client_count, writes in (
        ("write at the leader", leader, 1, True), ("newest read at the leader", leader, 1, False),
        ("write at a follower", follower, 1, True), ("newest read at a follower", follower, 1, False),
        ("the same from 16 clients", follower, 16, False),
    ):
        time_ms = asyncio.run(median_ms(servers, member, client_count, writes))
        yield Figure("round trips of 40 ms", quantity, system, time_ms, "ms")

    links.round_trip_s, count = 0, lab.scaled(15_000)
    follower.end(signal.SIGKILL)
    servers.fill(count, payload=2000)
    servers.fill(1, "/last")  # small, because the client reads no chunks of HTTP
    links.round_trip_s, links.bits_per_second = 0.04, 8e6
    seconds = seconds_to_serve(servers, follower, path_of_last_node(1, "/last"))
    yield Figure(f"a follower lacks {count / 500:g} MB, at 8 Mbit/s", "first answer", system, seconds, "s")


def measure_in_own_network(lab: Lab, system: str, measurement: Measurement) -> list[Figure]:
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        raise SystemExit("cannot make a network namespace for the slow links; run this section as root")
    with contextlib.ExitStack() as stack:
        owner = types.SimpleNamespace(addCleanup=stack.callback, scratch=lab.directory)
        machines = make_machines(owner)
        links = Distance(owner, machines)
        sites = [Site(each.address, far, each.command()) for each, far in zip(machines, links.addresses)]
        with lab.running(system, 3, sites=sites) as servers:
            return list(measurement(lab, system, servers, links))


def at_a_distance(lab: Lab, system: str, measurement: Measurement) -> list[Figure]:
    with concurrent.futures.ProcessPoolExecutor(1) as other_process:
        return other_process.submit(measure_in_own_network, lab, system, measurement).result()


def measure(lab: Lab) -> Iterator[Figure]:
    for system in SYSTEMS:
        yield from at_a_distance(lab, system, measure_system)
