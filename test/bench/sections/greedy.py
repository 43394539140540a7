"""The latency of polite clients beside a greedy one. compare_fairness.py shows more details of the same rows.

One polite client reads and one writes, a small request at a time, at the leader of three servers. The table has their p99 in
one run, without any rate limit. "All entries" means 100,000 znodes or a million keys.
"""

import contextlib
from argparse import Namespace
from collections.abc import Iterator

from comparison.figures import KEYS, ZNODES, Figure
from comparison.lab import SYSTEMS, Lab
from fairness import etcd_rows, systems, zookeeper_rows

# Rows of the two protocols with the same label share a line of the table.
LABELS = {
    "idle": "none", "etcd-idle": "none",
    "count": "counts all entries", "range-count": "counts all entries",
    "list": "lists them", "range": "lists them",
    "watches": "sets and drops 100,000 watches", "key-watches": "sets and drops 100,000 watches",
    "big-reads": "reads values of 1 MB",
    "flood": "floods with small writes", "put-flood": "floods with small writes",
    "multi": "sends transactions of 1 MB", "big-txn": "sends transactions of 1 MB",
    "big-writes": "writes values of 1 MB", "big-puts": "writes values of 1 MB",
    "ephemerals": "ends a session or lease that owns all entries", "revoke": "ends a session or lease that owns all entries",
    "fan-out": "changes a key that has 100,000 watches",
}
LOSSES = {"elections": "elections", "polite_expired": "sessions and leases that expired", "failed": "rows that failed"}


def measure(lab: Lab) -> Iterator[Figure]:
    settings = Namespace(scale=lab.scale, seconds=lab.seconds, alone=False, limit=150)
    losses = []
    for system in SYSTEMS:
        is_etcd = system in ("etcd", KEYS)
        rows = [each for each in (etcd_rows if is_etcd else zookeeper_rows).ROWS if each.name in LABELS]
        servers = lab.make(KEYS if system == ZNODES else system)  # polite clients use both of Conclave's ports
        with contextlib.closing(systems.run_rows(servers, rows, is_etcd, settings, lab.warm_up)) as outcomes:
            reports = {LABELS[row.name]: report for row, report in outcomes}
        for label, report in reports.items():
            report["failed"] = "failure" in report
            if report["failed"]:
                print(f"{system} failed beside a client that {label}: {report['failure']}")
            yield from (Figure(label, each, system, report[f"{each}_ms_p99"], "ms")
                        for each in ("read", "write") if f"{each}_ms_p99" in report)
        losses += [Figure("in all rows", quantity, system, sum(each.get(key, 0) for each in reports.values()), "")
                   for key, quantity in LOSSES.items()]
    yield from losses
