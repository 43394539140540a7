#!/usr/bin/env python3
"""Two Kafka clusters at the root of two tenants, through failovers: kafka_tenants_test.py CONCLAVED SCRATCH

Downloads the jars with Maven, and exits with 77 if Maven or a JDK is missing.
"""

from harness import tenants
from harness.ensembles import Ensemble
from http_applications import await_answer
from java_applications import Driver, JavaTest, main, write_while_each_server_is_killed
from kafka_artifacts import ARTIFACTS
from kafka_brokers import Broker


class KafkaTenants(JavaTest):
    def test_each_cluster_keeps_its_own_records_and_quotas(self):
        names = ("red", "blue")
        ensemble = Ensemble.of_program(self, self.program, self.scratch)
        tenants.open_ports(ensemble.nodes, *names)
        ensemble.start()
        for name in names:
            tenants.create(ensemble.nodes, name)
        brokers = {name: Broker(self, ",".join(tenants.Ports(node.settings, name).connect_string for node in ensemble.nodes))
                   for name in names}
        clients = {}
        for name, broker in brokers.items():
            broker.await_listening()
            clients[name] = client = Driver(self).start("KafkaDriver", broker.address)
            await_answer(lambda client=client: len(client.ask("/brokers")) == 1, f"the broker of {name} is registered")
            client.ask("/create/events")

        def write(record):
            for name, client in clients.items():
                client.write(f"{name}-{record}")

        written = write_while_each_server_is_killed(ensemble, write)
        for name, client in clients.items():
            self.assertEqual(client.ask("/controller"), brokers[name].port)
            for stored in (set(client.ask("/records")), set(client.ask("/quotas"))):
                self.assertEqual({f"{name}-{each}" for each in written} - stored, set())
                self.assertEqual({each for each in stored if not each.startswith(name)}, set())


if __name__ == "__main__":
    main(__doc__, "kafka", ARTIFACTS)
