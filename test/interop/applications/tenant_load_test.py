#!/usr/bin/env python3
"""ClickHouse, Kafka and Patroni move into one serving cluster: tenant_load_test.py CONCLAVED SCRATCH

Each comes from a real server of its own. Kafka is then rewound while the others write. Exits with 77 if one is missing.
"""

import os
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

from clickhouse_servers import CLICKHOUSE, ClickHouse
from harness import tenants
from harness.ensembles import Ensemble
from harness.etcd.etcd_servers import Etcd
from harness.servers import LOOPBACK, ZooKeeper, await_that, free_ports
from http_applications import await_answer
from java_applications import SKIPPED, Driver, JavaTest, main
from kafka_artifacts import ARTIFACTS
from kafka_brokers import Broker
from patroni_clusters import POSTGRES_PROGRAMS, Cluster, quietly


class TenantLoad(JavaTest):
    def conclave(self, *words, besides=()):
        shell = Path(self.program).with_name("conclave")
        subprocess.run([shell, "-s", self.ensemble.leader(besides).connect_string, *words], check=True)

    def move(self, name, source):
        """The tenant takes over the port of its source, so the application needs no new configuration."""
        source.kill()
        key = "etcd.clientPort" if isinstance(source, Etcd) else "clientPort"
        node = self.ensemble.followers()[0]
        node.terminate()
        node.settings[f"tenant.{name}.{key}"] = source.port
        self.conclave("tenant", "load", name, source.data_directory, besides=[node])
        node.start()
        self.ensemble.await_all_serve()

    def test_each_continues_with_its_data(self):
        self.ensemble = Ensemble.of_program(self, self.program, self.scratch)
        tenants.open_ports(self.ensemble.nodes)
        self.ensemble.start()
        sources = {"clickhouse": ZooKeeper(self.scratch), "kafka": ZooKeeper(self.scratch), "patroni": Etcd(self.scratch)}
        for name, source in sources.items():
            tenants.create(self.ensemble.nodes, name)
            self.addCleanup(source.kill)
            source.start()

        house = ClickHouse("one", tempfile.mkdtemp(dir=self.scratch) + "/one", free_ports(3), [sources["clickhouse"].port])
        self.addCleanup(house.kill)
        house.start()
        house.ask("create table events (day Date, number UInt64) "
                  "engine = ReplicatedMergeTree('/events', 'one', day, number, 8192)")

        def insert(number):
            await_that(lambda: house.answers(f"insert into events values ('2020-01-01', {number})", ""), "a row is inserted")

        broker = Broker(self, f"{LOOPBACK}:{sources['kafka'].port}")
        broker.await_listening()
        client = Driver(self).start("KafkaDriver", broker.address)
        await_answer(lambda: len(client.ask("/brokers")) == 1, "the broker is registered")
        client.ask("/create/events")

        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="patroni-", ignore_cleanup_errors=True))
        os.chmod(directory, 0o755)
        postgres = Cluster({"etcd3": {"hosts": [f"{LOOPBACK}:{sources['patroni'].port}"]}}, directory, self.scratch)
        self.addCleanup(postgres.kill)
        postgres.start()

        def write_all(number):
            insert(number)
            await_answer(lambda: client.write(f"record-{number}") or True, "Kafka takes a record and a quota")
            await_that(lambda: quietly(lambda: postgres.write(postgres.nodes[postgres.await_whole()]) or True), "a write")

        write_all(0)
        for name, source in sources.items():
            self.move(name, source)
        insert(0)  # ClickHouse knows the checksum of this block from ZooKeeper
        write_all(1)
        self.assertEqual(house.ask("select count() from events"), "2")
        self.assertEqual(set(client.ask("/quotas")), {"record-0", "record-1"})

        backup, moment = tempfile.mkdtemp(dir=self.scratch), str(time.time_ns() // 1_000_000 + 500)
        self.conclave("backup", backup)
        await_that(lambda: time.time_ns() // 1_000_000 > int(moment), "the moment has passed")
        write_all(2)
        self.conclave("backup", backup)
        self.conclave("tenant", "load", "kafka", backup, "--replace", "--to-time", moment)
        write_all(3)
        await_answer(lambda: set(client.ask("/quotas")) >= {"record-0", "record-1", "record-3"}, "Kafka has its quotas")
        users = subprocess.check_output([Path(self.program).with_name("conclave"), "-s", f"{LOOPBACK}:{sources['kafka'].port}",
                                         "find", "/config"], text=True)
        self.assertEqual(("record-1" in users, "record-2" in users), (True, False))
        self.assertEqual(house.ask("select count() from events"), "4")
        self.assertEqual(postgres.numbers(postgres.nodes[postgres.await_whole()]), postgres.acknowledged)


if __name__ == "__main__":
    if not (os.path.exists(CLICKHOUSE) and shutil.which("patroni") and POSTGRES_PROGRAMS):
        print("skipped: clickhouse-server, patroni or postgresql is not installed")
        raise SystemExit(SKIPPED)
    main(__doc__, "kafka", ARTIFACTS)
