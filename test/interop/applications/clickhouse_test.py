#!/usr/bin/env python3
"""Two ClickHouse servers that replicate their tables by way of ZooKeeper: clickhouse_test.py PROGRAM SCRATCH

PROGRAM is the path of conclaved, or the word `zookeeper` to check this test against the real server. ClickHouse has a
ZooKeeper client of its own, which sends a multi for each part of a table. Takes a minute. Exits with 77 where
clickhouse-server is not installed.
"""

import os
import sys
import tempfile
import unittest

from clickhouse_servers import CLICKHOUSE, ClickHouse
from harness.ensembles import Ensemble
from harness.servers import await_that, free_ports, make_server

SKIPPED = 77
PROGRAM, SCRATCH = None, None


class ReplicatedTables(unittest.TestCase):

    def start(self, zookeeper_ports):
        directory = tempfile.mkdtemp(prefix="clickhouse-", dir=SCRATCH)
        ports = free_ports(6)
        self.replicas = [ClickHouse(name, os.path.join(directory, name), own, zookeeper_ports)
                         for name, own in (("one", ports[:3]), ("two", ports[3:]))]
        for replica in self.replicas:
            self.addCleanup(replica.kill)
            replica.start()
            replica.ask("create table events (day Date, number UInt64) engine = "
                        "ReplicatedMergeTree('/clickhouse/tables/events', '{replica}', day, number, 8192)")
        self.rows = 0

    def insert(self, replica):
        """A new part, in a partition of its own; asked again until it is taken, which must not add it twice."""
        day = f"2020-{self.rows // 28 % 12 + 1:02}-{self.rows % 28 + 1:02}"

        def taken():
            try:
                replica.ask(f"insert into events (day, number) values ('{day}', {self.rows})")
                return True
            except RuntimeError:
                return False
        await_that(taken, "a row is inserted")
        self.rows += 1

    def leader(self):
        """Merges are asked of it: other replicas pass them on, and this version confuses itself at that now and then."""
        return await_that(lambda: next((replica for replica in self.replicas
                                        if replica.answers("select is_leader from system.replicas", "1")), None),
                          "one replica leads")

    def both_have_all(self):
        expected = f"{self.rows}\t{self.rows}"
        for replica in self.replicas:
            await_that(lambda: replica.answers("select count(), uniqExact(number) from events", expected),
                       f"each row once at both: {expected}")

    def test_one_server(self):
        server = make_server(PROGRAM, SCRATCH)
        self.addCleanup(server.kill)
        server.start()
        self.start([server.port])
        for replica in self.replicas * 5:
            self.insert(replica)
        self.leader().ask("alter table events add column text String default toString(number)")
        for replica in self.replicas:
            await_that(lambda: replica.answers("select text from events where number = 3", "3"), "it has the new column")
        for _ in range(3):
            server.kill()
            server.start()
            for replica in self.replicas * 5:
                self.insert(replica)
            self.both_have_all()
            self.leader().ask("optimize table events")
            self.both_have_all()
        self.replicas[1].kill()
        self.insert(self.replicas[0])
        self.replicas[1].start()
        self.both_have_all()

    def test_three_servers(self):
        ensemble = Ensemble.of_program(self, PROGRAM, SCRATCH)
        ensemble.start()
        self.start([server.port for server in ensemble.nodes])

        def use():
            for replica in self.replicas:
                self.insert(replica)
            self.both_have_all()
        ensemble.kill_each(use)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    PROGRAM, SCRATCH = sys.argv[1:3]
    if not os.path.exists(CLICKHOUSE):
        print("skipped: clickhouse-server is not installed")
        sys.exit(SKIPPED)
    os.makedirs(SCRATCH, exist_ok=True)
    del sys.argv[1:3]
    unittest.main(verbosity=2)
