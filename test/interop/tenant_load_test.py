#!/usr/bin/env python3
"""A real ZooKeeper and a real etcd move into one tenant of a serving cluster: tenant_load_test.py CONCLAVED"""

import subprocess
from pathlib import Path

from harness import servers, tenants, testbed
from harness.ensembles import Ensemble
from harness.etcd.etcd_servers import Etcd, enable_auth, is_etcd_installed
from harness.etcd.key_clients import Keys, Refused
from harness.takeover.sample_data import NODE_SETTINGS, tree_of, write_everything
from harness.zookeeper import wire


class Load(testbed.TestCase):
    def setUp(self):
        super().setUp()
        if not servers.is_zookeeper_installed() or not is_etcd_installed():
            self.skipTest("ZooKeeper or etcd is not installed")
        self.ensemble = Ensemble(self, NODE_SETTINGS)
        tenants.open_ports(self.ensemble.nodes, "red")
        self.ensemble.start()
        tenants.create(self.ensemble.nodes, "red")

    def load(self, *sources):
        done = subprocess.run([Path(testbed.PROGRAM).with_name("conclave"), "-s", self.ensemble.nodes[0].connect_string,
                               "tenant", "load", "red", *sources], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    def zookeeper_in_a_late_epoch(self):
        """Its zxids are ahead of those of the cluster, as after many elections."""
        made = servers.ZooKeeper(self.scratch, NODE_SETTINGS)
        self.addCleanup(made.kill)
        made.start().kill()
        first = Path(made.data_directory, "version-2/snapshot.0")
        first.rename(first.with_suffix(".2a00000000"))
        return made.start()

    def test_both_keep_their_data_and_their_clients_continue(self):
        zookeeper, etcd = self.zookeeper_in_a_late_epoch(), Etcd(self.scratch, ["--bcrypt-cost=4"])
        self.addCleanup(etcd.kill)
        owner = self.session(zookeeper)
        write_everything(owner)
        nodes = tree_of(owner)
        seen = max(each["stat"]["mzxid"] for each in nodes.values())
        etcd.start().settings["etcd.clientPort"] = etcd.port
        old = Keys(etcd)
        self.addCleanup(old.close)
        lease = old.call("lease/grant", TTL=600)["ID"]
        for value in (b"1", b"2", b"3"):
            revision = old.put(b"/app/key", value, lease=lease)
        records = old.read()
        enable_auth(etcd, "app", "/app/")

        self.assertIn("is running", self.load(zookeeper.data_directory)[1])
        zookeeper.kill()
        etcd.kill()
        code, text = self.load(etcd.data_directory, zookeeper.data_directory)
        self.assertEqual(code, 0, text)
        for node in self.ensemble.nodes:
            ports = tenants.Ports(node.settings, "red")
            resumed = wire.Connection(ports.address, testbed.WAIT_S)
            self.addCleanup(resumed.close)
            resumed.send_handshake(session_id=owner.session_id, password=owner.password, last_zxid=seen, timeout_ms=40_000)
            testbed.await_that(lambda node=node: tenants.listed(node)["red"]["key_count"] == 1, "the load is applied")
            self.assertEqual(resumed.receive().fields["sessionId"], owner.session_id)
        session, keys = self.session(ports), Keys(ports)
        self.addCleanup(keys.close)
        self.assertEqual(tree_of(session), nodes)
        self.assertGreater(seen, 0x2a << 32)
        session.must("create", path="/new")
        self.assertGreater(session.must("exists", path="/new")["stat"]["czxid"], seen)
        self.assertLess(self.ensemble.zxid(node), 0x2a << 32)

        self.assertRaises(Refused, keys.read)
        keys.log_in("root", "secret")
        self.assertEqual((keys.read(), keys.values(revision=revision - 1)), (records, {b"/app/key": b"2"}))
        self.assertEqual(keys.put(b"/app/next", b"", lease=lease), revision + 1)


if __name__ == "__main__":
    testbed.main()
