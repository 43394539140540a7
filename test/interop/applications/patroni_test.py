#!/usr/bin/env python3
"""Three PostgreSQL servers that Patroni keeps as one cluster, by what it writes to ZooKeeper or etcd:
patroni_test.py PROGRAM SCRATCH [TEST...]

PROGRAM is the path of conclaved, or, to check a test against the real server, the word `zookeeper`, or `etcd` for the test
Patroni.test_three_servers_with_the_api_of_etcd. Takes seven minutes.
PostgreSQL refuses to run as root: for root, everything of it runs as the user `postgres`. Its logs go to SCRATCH. Exits
with 77 where patroni or postgresql is not installed.
"""

import json
import os
import subprocess
import sys
import tempfile
import unittest

from configurations import addresses_of, documented, documented_settings
from harness import testbed
from harness.ensembles import Ensemble
from harness.etcd.etcd_servers import enable_auth, make_etcd_cluster
from harness.servers import LOOPBACK, await_that, make_server
from harness.takeover.etcd_moves import MoveCase
from patroni_clusters import POSTGRES_PROGRAMS, TIMES, Cluster, connect, is_in_recovery, quietly

SKIPPED = 77
PROGRAM, SCRATCH = None, None


def documented_section(text, addresses):
    import yaml  # Patroni depends on it
    return yaml.safe_load(documented("Patroni", text, addresses))


class Patroni(MoveCase):
    """What a cluster goes through, in one test for each kind of service below it: starting one takes half a minute."""

    def run_cluster(self, service):
        """`service` is the section of Patroni's configuration that names the servers."""
        # Not in the checkout: its path may be too long for a Unix socket, or closed to the user postgres.
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="patroni-", ignore_cleanup_errors=True))
        os.chmod(directory, 0o755)
        self.cluster = Cluster(service, directory, SCRATCH)
        self.addCleanup(self.cluster.kill)
        self.cluster.start()
        leader = self.cluster.await_whole()
        self.cluster.write(self.cluster.nodes[leader])
        return leader

    def check_contents(self, leader):
        self.assertEqual(self.cluster.numbers(self.cluster.nodes[leader]), self.cluster.acknowledged)

    def switch_over(self, leader):
        candidate = next(name for name, member in self.cluster.members().items() if member["Role"] == "Sync Standby")
        self.cluster.nodes[leader].control("switchover", "--master", leader, "--candidate", candidate, "--force")
        self.assertEqual(self.cluster.await_whole(), candidate)
        self.cluster.write(self.cluster.nodes[candidate])
        return candidate

    def fail_over(self, leader):
        self.cluster.nodes[leader].kill()

        def successor():
            return next((name for name, member in self.cluster.members().items()
                         if member["Role"] == "Leader" and member["State"] == "running" and name != leader), None)
        new = await_that(successor, "another leads")
        # Patroni takes the leader key before PostgreSQL has finished the promotion.
        await_that(lambda: not is_in_recovery(self.cluster.nodes[new]), "the new leader is promoted")
        self.cluster.write(self.cluster.nodes[new])
        self.cluster.nodes[leader].start()
        self.assertEqual(self.cluster.await_whole(), new)
        return new

    def stays(self, leader, timeline):
        """Nobody was promoted."""
        self.assertEqual(self.cluster.await_whole(), leader)
        self.assertEqual(self.cluster.timeline(), timeline)
        self.cluster.write(self.cluster.nodes[leader])
        self.check_contents(leader)

    def test_one_server(self):
        server = make_server(PROGRAM, SCRATCH)
        self.addCleanup(server.kill)
        server.start()
        leader = self.run_cluster({"zookeeper": {"hosts": [server.connect_string]}})
        leader = self.switch_over(leader)
        leader = self.fail_over(leader)
        timeline = self.cluster.timeline()
        for _ in range(3):
            server.kill()
            server.start()
            self.stays(leader, timeline)

    def test_a_primary_without_a_coordinator_steps_down_until_it_is_back(self):
        server = make_server(PROGRAM, SCRATCH)
        self.addCleanup(server.kill)
        server.start()
        leader = self.run_cluster({"zookeeper": {"hosts": [server.connect_string]}})
        server.kill()

        def is_read_only(name):
            connection = connect(self.cluster.nodes[name])
            with connection, connection.cursor() as cursor:
                cursor.execute("select pg_is_in_recovery()")
                answer = cursor.fetchone()[0]
            connection.close()
            return answer
        await_that(lambda: quietly(lambda: is_read_only(leader)), "the primary has stepped down")
        server.start()
        # At first the service tells what was true when it stopped.
        await_that(lambda: quietly(lambda: is_read_only(self.cluster.await_whole())) is False, "one leads again")
        leader = self.cluster.await_whole()
        self.cluster.write(self.cluster.nodes[leader])
        self.check_contents(leader)

    def test_three_servers(self):
        ensemble = Ensemble.of_program(self, PROGRAM, SCRATCH)
        ensemble.start()
        leader = self.run_cluster(documented_section("zookeeper:", addresses_of(ensemble.nodes)))
        timeline = self.cluster.timeline()
        ensemble.kill_each(lambda: self.stays(leader, timeline))
        self.fail_over(leader)

    def test_three_servers_with_the_api_of_etcd(self):
        service = make_etcd_cluster(PROGRAM, SCRATCH, documented_settings("Patroni", "etcd.anonymousMemberList"))
        self.addCleanup(service.kill)
        service.start()
        enable_auth(service.leader(), "patroni", "/service/")
        leader = self.run_cluster(documented_section("etcd3:", addresses_of(service.nodes, 2379)))
        timeline = self.cluster.timeline()
        for server in service.nodes:
            server.kill()
            self.stays(leader, timeline)
            server.start()
        leader = self.switch_over(leader)
        self.fail_over(leader)

    def test_the_primary_keeps_its_lease_through_a_takeover_of_an_etcd_with_users(self):
        first, *_ = self.make_etcd()
        self.start_etcd()
        enable_auth(first, "patroni", "/service/")
        self.variables = {"ETCDCTL_USER": "root:secret"}

        def etcdctl(*words):
            return subprocess.run(["etcdctl", f"--endpoints={first.url}", "--user=root:secret", "--command-timeout=60s", *words],
                                  env=dict(os.environ, ETCDCTL_API="3"), check=True, capture_output=True, text=True).stdout

        def lock():
            return json.loads(etcdctl("get", "/service/trees/leader", "-w", "json"))["kvs"]

        leader = self.run_cluster({"etcd3": {"hosts": [f"{LOOPBACK}:{each.port}" for each in self.old],
                                             "username": "patroni", "password": "secret"}})
        timeline, held = self.cluster.timeline(), lock()
        self.start_copies()
        self.switch()
        self.assertFalse(any(each.is_running() for each in self.old))
        unrenewed = etcdctl("lease", "grant", str(2 * TIMES["ttl"])).split()[1]
        await_that(lambda: unrenewed not in etcdctl("lease", "list"), "unrenewed leases have ended", poll_s=1)
        self.assertEqual(lock(), held)
        self.stays(leader, timeline)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    PROGRAM, SCRATCH = sys.argv[1:3]
    testbed.PROGRAM = os.path.abspath(PROGRAM)
    if not os.path.exists("/usr/bin/patroni") or not POSTGRES_PROGRAMS:
        print("skipped: patroni or postgresql is not installed")
        sys.exit(SKIPPED)
    os.makedirs(SCRATCH, exist_ok=True)
    del sys.argv[1:3]
    unittest.main(verbosity=2)
