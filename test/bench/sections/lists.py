"""The requests of Kubernetes: lists in pages, whole lists, and objects that are rewritten and compacted."""

import pathlib
import statistics
import time
from collections.abc import Callable, Iterator

import grpc
from etcd3 import etcdrpc

from comparison.ensembles import Ensemble
from comparison.figures import KEYS, Figure
from comparison.lab import Lab

KEY_COUNT = 200_000
PAGE_SIZE = 500
POD_COUNT = 10_000
POD_SIZES = (2000, 3000, 4000, 5000, 6000)
REWRITES = 45
REST_S = 5


def cpu_seconds(server: Ensemble) -> float:
    """Of the threads that run. The counters of the whole process count in steps of 10 ms."""
    threads = pathlib.Path(f"/proc/{server.members[0].process.pid}/task")
    return sum(int(each.read_text(encoding="ascii").split()[0]) for each in threads.glob("*/schedstat")) / 1e9


def median_cpu_seconds(server: Ensemble, repeat: int, work: Callable[[], object]) -> float:
    taken = []
    for _ in range(repeat):
        before = cpu_seconds(server)
        work()
        taken.append(cpu_seconds(server) - before)
    return statistics.median(taken)


def connect(server: Ensemble) -> etcdrpc.KVStub:
    return etcdrpc.KVStub(grpc.insecure_channel(f"127.0.0.1:{server.members[0].client_port}"))


def list_in_pages(keys: etcdrpc.KVStub, count: int) -> None:
    request = etcdrpc.RangeRequest(key=b"/keys/", range_end=b"/keys0", limit=PAGE_SIZE)
    for left in range(count, 0, -PAGE_SIZE):
        page = keys.Range(request)
        if page.count != left:
            raise SystemExit(f"a page counts {page.count} keys instead of {left}")
        request.key = page.kvs[-1].key + b"\0"
        request.revision = request.revision or page.header.revision


def file_size(server: Ensemble) -> int:
    directory = server.members[0].directory
    return sum(each.stat().st_size for each in (*directory.rglob("data.mdb"), *directory.rglob("db")))


def measure_pages(lab: Lab, system: str, server: Ensemble) -> Figure:
    keys, count = connect(server), lab.scaled(KEY_COUNT)
    server.fill(count, "/keys", 1000)
    seconds = median_cpu_seconds(server, lab.repeat, lambda: list_in_pages(keys, count))
    return Figure(f"{count:,} keys of 1 KB in pages of {PAGE_SIZE}, with exact counts", "CPU", system, seconds, "s")


def measure_pods(lab: Lab, system: str, server: Ensemble) -> Iterator[Figure]:
    keys, count = connect(server), lab.scaled(POD_COUNT)
    subject = f"{count:,} values of 2 to 6 KB, rewritten and compacted {REWRITES} times"
    for _ in range(REWRITES + 1):
        for size in POD_SIZES:
            server.fill(count // len(POD_SIZES), f"/pods/{size}", size)
        revision = keys.Range(etcdrpc.RangeRequest(key=b"/")).header.revision
        keys.Compact(etcdrpc.CompactionRequest(revision=revision, physical=True))
    yield Figure(subject, "data file", system, file_size(server) / 2**20, "MiB")
    time.sleep(REST_S)
    yield Figure(subject, f"{REST_S} s later", system, file_size(server) / 2**20, "MiB")
    seconds = median_cpu_seconds(server, 3 * lab.repeat, lambda: server.run("--operation", "etcd-range-all", "--root", "/pods"))
    yield Figure(subject, "CPU for all in one answer", system, seconds * 1000, "ms")


def measure(lab: Lab) -> Iterator[Figure]:
    for system in ("etcd", KEYS):
        with lab.running(system) as server:
            yield measure_pages(lab, system, server)
        with lab.running(system) as server:
            yield from measure_pods(lab, system, server)
