#!/usr/bin/python3
"""Measures what Kubernetes asks of one server of etcd's API: lists in pages, whole lists, and the size of the file while
objects are rewritten and compacted. Prints a Markdown table. Run it from the top of the repository; nothing else should run.
It needs Debian's python3-etcd3."""

import argparse
import pathlib
import statistics
import time
from collections.abc import Callable, Sequence

import grpc
from etcd3 import etcdrpc

from comparison import ensemble_comparison
from comparison.arguments import add_common, names
from comparison.bench import Bench
from comparison.ensemble_table import Row
from comparison.ensembles import ConclaveEnsemble, Ensemble, EtcdEnsemble
from comparison.etcd_servers import ConclaveForEtcdClients

KEY_COUNT = 200_000
PAGE_SIZE = 500
POD_COUNT = 10_000
POD_SIZES = (2000, 3000, 4000, 5000, 6000)
REST_S = 5


def cpu_seconds(server: Ensemble) -> float:
    """Of the threads that run. The counters of the whole process count in steps of 10 ms."""
    threads = pathlib.Path(f"/proc/{server.members[0].process.pid}/task")
    return sum(int(each.read_text(encoding="ascii").split()[0]) for each in threads.glob("*/schedstat")) / 1e9


def median_cpu_seconds(server: Ensemble, repeat: int, work: Callable[[], object]) -> float:
    work()
    taken = []
    for _ in range(repeat):
        before = cpu_seconds(server)
        work()
        taken.append(cpu_seconds(server) - before)
    return statistics.median(taken)


def connect(server: Ensemble) -> etcdrpc.KVStub:
    return etcdrpc.KVStub(grpc.insecure_channel(f"127.0.0.1:{server.members[0].client_port}"))


def put_all(server: Ensemble, root: str, count: int, size: int) -> None:
    server.run("--operation", "etcd-load", "--connections", "16", "--pipeline", "16",
               "--root", root, "--nodes", str(count), "--payload", str(size))


def list_in_pages(keys: etcdrpc.KVStub) -> None:
    request = etcdrpc.RangeRequest(key=b"/keys/", range_end=b"/keys0", limit=PAGE_SIZE)
    for left in range(KEY_COUNT, 0, -PAGE_SIZE):
        page = keys.Range(request)
        if page.count != left:
            raise SystemExit(f"a page counts {page.count} keys instead of {left}")
        request.key = page.kvs[-1].key + b"\0"
        request.revision = request.revision or page.header.revision


def file_size(server: Ensemble) -> int:
    directory = server.members[0].directory
    return sum(each.stat().st_size for each in (*directory.rglob("data.mdb"), *directory.rglob("db")))


def measure(server: Ensemble, settings: argparse.Namespace) -> dict[str, float]:
    server.start_fresh(1)
    put_all(server, "/keys", KEY_COUNT, 1000)
    keys = connect(server)
    figures = {"pages": median_cpu_seconds(server, settings.repeat, lambda: list_in_pages(keys))}

    server.start_fresh(1)
    keys = connect(server)
    for _ in range(settings.rewrites + 1):
        for size in POD_SIZES:
            put_all(server, f"/pods/{size}", POD_COUNT // len(POD_SIZES), size)
        revision = keys.Range(etcdrpc.RangeRequest(key=b"/")).header.revision
        keys.Compact(etcdrpc.CompactionRequest(revision=revision, physical=True))
    figures["file"] = file_size(server)
    time.sleep(REST_S)
    figures["file_at_rest"] = file_size(server)
    figures["list"] = median_cpu_seconds(
        server, 3 * settings.repeat, lambda: server.run("--operation", "etcd-range-all", "--root", "/pods"))
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add_common(parser, warm_up=0, seconds=0, repeat=3)
    parser.add_argument("--systems", type=names(("etcd", "conclave")), default=["etcd", "conclave"],
                        help="measure only some: etcd,conclave")
    parser.add_argument("--rewrites", type=int, default=45, help="of each Pod (default: %(default)s)")
    parser.add_argument("--etcd", default="etcd", help="the program (default: %(default)s)")
    settings = parser.parse_args()

    def make(bench: Bench, directory: pathlib.Path) -> Sequence[Ensemble]:
        makers: dict[str, Callable[[], EtcdEnsemble | ConclaveEnsemble]] = {
            "etcd": lambda: EtcdEnsemble(bench, directory / "etcd", settings.etcd),
            "conclave": lambda: ConclaveForEtcdClients(bench, directory / "conclave", settings.conclaved),
        }
        return [makers[name]() for name in settings.systems]

    ensemble_comparison.run(settings, make, measure, title="lists of etcd clients", rows=[
        Row(f"{KEY_COUNT:,} keys of 1 KB in pages of {PAGE_SIZE}: CPU", "pages", "ms", 1000),
        Row(f"{POD_COUNT:,} Pods of 2 to 6 KB in one answer: CPU", "list", "ms", 1000),
        Row(f"— data file after {settings.rewrites} rewrites and compactions", "file", "MB", 1e-6),
        Row(f"— {REST_S} s later", "file_at_rest", "MB", 1e-6),
    ])


if __name__ == "__main__":
    main()
