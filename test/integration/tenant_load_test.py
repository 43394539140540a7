#!/usr/bin/env python3
"""One tenant is backed up, rewound and moved while the others serve: tenant_load_test.py CONCLAVED"""

import json
import os
import signal
import subprocess
import time
from pathlib import Path

from backups import conclaved
from cluster_folders import USAGE, WithServers
from harness import tenants, testbed
from harness.etcd.key_clients import KeyWriter, Refused, keys_of, open_port
from harness.takeover.sample_data import tree_of
from harness.testbed import LOOPBACK, NoSession, Session, await_that
from shared_servers import WithTenants


class WithBackups(WithTenants):
    def admin(self, *nodes):
        return "--admin=" + ",".join(f"{LOOPBACK}:{each.settings['admin.serverPort']}" for each in nodes or [self.first])

    def back_up(self, name, *options):
        path = os.path.join(self.scratch, name)
        code, text = conclaved("backup", self.admin(), *options, path)
        self.assertEqual(code, 0, text)
        return path

    def load(self, name, *words, expect=0):
        return self.shell("tenant", "load", name, *words, expect=expect)


class Rewinding(WithBackups):
    def test_one_tenant_goes_back_in_time_while_the_others_write(self):
        self.serve(3)
        for name in ("red", "blue"):
            tenants.create(self.nodes, name)
        self.back_up("backup")
        session, keys = self.fill("red")
        good = self.back_up("backup")
        time.sleep(0.01)  # so that the times differ
        moment = str(time.time_ns() // 1_000_000)
        time.sleep(0.01)
        seen_zxid = session.must("setData", path="/same", data=b"ruined")["stat"]["mzxid"]
        seen_revision = keys.put(b"same", b"ruined")
        self.back_up("backup")
        writer = KeyWriter(keys_of(self, self.ports("blue", self.nodes[1])))
        self.addCleanup(writer.stop)

        self.assertIn("add --replace", self.load("red", good, expect=1))
        self.assertIn("would put", self.load("red", good, "--replace", "--dry-run", "--to-time", moment))
        self.assertEqual(keys.values()[b"same"], b"ruined")
        self.assertIn("watchers list again", self.load("red", good, "--replace", "--to-time", moment))
        writer.await_more(5)
        self.assertIsNone(writer.failure)
        for node in self.nodes:
            keys = self.check_filled("red", node)
        self.assertRaises(NoSession, Session, self.ports("red"), resume=session)
        self.assertRaisesRegex(Refused, "compacted", keys.read, revision=seen_revision)
        self.assertGreater(keys.put(b"next", b""), seen_revision)
        keys.call("lease/grant", TTL=600)
        self.assertGreater(self.session(self.ports("red")).must("setData", path="/lock")["stat"]["mzxid"], seen_zxid)

        # A restart, and a restore of the log that has the load, arrive at the same tenant.
        self.back_up("backup")
        self.ensemble.kill()
        self.ensemble.start()
        self.assertEqual(keys_of(self, self.ports("red")).values()[b"same"], b"mark-of-red")
        self.load("blue", good, "--from", "red", "--replace")
        self.assertEqual(set(keys_of(self, self.ports("blue")).values()), {b"same", b"next", b"/mark-of-red/key"})

    def test_revisions_rise_through_rewinds_a_deletion_and_a_restore(self):
        self.serve()
        tenants.create(self.nodes, "red")
        self.fill("red")
        backup, seen = self.back_up("backup"), []
        for is_deleted in (False, False, True):
            if is_deleted:
                self.shell("tenant", "delete", "red", "--yes")
                tenants.create(self.nodes, "red")
            self.load("red", backup, "--replace")
            seen.append(keys_of(self, self.ports("red")).put(b"key", b""))
        await_that(lambda: (time.time() - 1_704_067_200 - 1) * 1e6 > seen[-1], "the second is over", timeout_s=5)
        restored = self.node()
        tenants.open_ports([restored], "red")
        self.assertEqual(conclaved("restore", backup, restored.settings["dataDir"])[0], 0)
        seen.append(keys_of(self, self.ports("red", restored.start())).put(b"key", b""))
        self.assertEqual(seen, sorted(set(seen)))

    def test_mistakes_change_nothing(self):
        self.serve()
        self.fill("default")
        early = self.back_up("early")
        tenants.create(self.nodes, "red", bytes=1024)
        tenants.create(self.nodes, "blue")
        self.fill("blue")[1].put(b"large", b"x" * 5000)
        late, damaged = self.back_up("late"), self.back_up("damaged")
        snapshot = next(Path(damaged).glob("snapshot-*"))
        snapshot.write_bytes(snapshot.read_bytes().replace(b"mark-of-blue", b"mark-of-bluE"))
        for words, code, cause in (
            (["green", late], 1, "no tenant green"), (["default", late], USAGE, "cannot be replaced"), (["red"], USAGE, "files"),
            (["red", late + "x"], USAGE, "no such file"), (["red", late, early], USAGE, "one backup"),
            (["red", late, "--from", "blue"], 1, "tenant set red --bytes"),
            (["red", late, "--from", "x"], 1, "default, blue, red"),
            (["red", early], 1, "--from default"), (["blue", damaged, "--replace"], 1, snapshot.name),
            (["red", late, "--to-time", "noon"], USAGE, "UTC"), (["red", self.scratch], 1, self.scratch),
        ):
            with self.subTest(words):
                self.assertIn(cause, self.load(*words, expect=code))
        self.assertEqual(self.ask("POST", "/v1/tenant-loads/red", {"rows": 1})[0], 400)
        self.assertEqual([each["key_count"] for each in tenants.listed(self.first).values()], [2, 3, 0])


class Moving(WithBackups):
    def test_the_backup_of_a_tenant_starts_a_cluster_and_moves_into_another_one(self):
        self.serve()
        for name in ("red", "blue"):
            tenants.create(self.nodes, name)
        for name in ("default", "blue"):
            self.fill(name)
        session, keys = self.fill("red")
        for size in (472, 477, 600):
            session.must("create", path="/" + "n" * size, acl=[(1, "world", "anyone")])
        keys.put(b"same", b"newer")
        keys.call("auth/role/add", name="reader")
        nodes, records = tree_of(session), keys.read()
        self.back_up("red", "--tenant", "red")
        self.shell("backup", backup := os.path.join(self.scratch, "red"), at="red")
        self.assertNotRegex(b"".join(each.read_bytes() for each in Path(backup).iterdir()), b"of-blue|of-default")
        self.assertNotRegex(self.ask("GET", "/metrics")[1], r"\nconclave_backup_timestamp_seconds [1-9]")

        alone = self.node()
        open_port(alone)
        self.assertEqual(conclaved("restore", backup, alone.settings["dataDir"])[0], 0)
        self.assertEqual((tree_of(self.session(alone.start())), keys_of(self, alone).read()), (nodes, records))

        self.serve()
        tenants.create(self.nodes, "blue")
        self.load("blue", backup)
        session, keys = self.clients("blue")
        self.assertEqual((tree_of(session), keys.read()), (nodes, records))
        self.assertEqual(keys.values(revision=2), {b"same": b"mark-of-red"})
        self.assertEqual(keys.call("auth/role/list")["roles"], ["reader"])


class Interruptions(WithBackups):
    def prepare(self):
        self.serve(3)
        tenants.create(self.nodes, "red")
        tenants.create(self.nodes, "blue")
        keys = self.fill("blue")[1]
        for number in range(300):
            keys.put(b"%d" % number, b"x" * 200_000)
        self.fill("red")
        return self.back_up("blue", "--tenant", "blue")

    def begin_load(self, backup):
        """Returns once the first rows are in the log."""
        before = self.ensemble.zxid(self.first)
        load = subprocess.Popen([testbed.PROGRAM, "load", "red", backup, "--replace", self.admin(*self.nodes)],
                                env=dict(os.environ, TMPDIR=self.scratch), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                text=True)
        self.addCleanup(load.wait)
        self.addCleanup(load.stdout.close)
        self.addCleanup(load.kill)
        await_that(lambda: self.ensemble.zxid(self.first) > before + 10, "rows arrive", poll_s=0.002)
        load.send_signal(signal.SIGSTOP)
        return load

    def test_a_load_outlasts_its_leader_and_a_killed_one_leaves_nothing(self):
        backup = self.prepare()
        load = self.begin_load(backup)
        load.kill()
        self.check_filled("red", self.first)
        await_that(lambda: "tenant load aborted" in self.ensemble.leader().log(), "the leader aborts the load", timeout_s=60)
        await_that(lambda: json.loads(self.ask("GET", "/v1/tenants")[1])["deleting_count"] == 0, "its rows are gone")
        self.check_filled("red", self.first)

        load = self.begin_load(backup)
        leader = self.ensemble.leader()
        leader.kill()
        load.send_signal(signal.SIGCONT)
        self.assertIn("loaded", load.communicate()[0])
        leader.start()
        for node in self.nodes:
            await_that(lambda node=node: len(keys_of(self, self.ports("red", node)).read(keys_only=True)) == 302,
                       "all keys are there")


class Certificates(WithServers):
    def test_the_root_of_a_tenant_backs_it_up(self):
        self.init(self.hosts[0])
        self.start(self.hosts[:1])
        await_that(lambda: self.attempt("conclave", "tenant", "create", "red")[0] == 0, "red is created")
        self.run_program("conclave", "tenant", "create", "blue")
        self.run_program("conclave", "--tenant", "red", "create", "/mine", "mark-of-red")
        for name in ("root", "app"):
            self.cert("issue", name, "--tenant", "red")
        backup = os.path.join(self.scratch, "backup")

        def back_up(holder, *options):
            return self.attempt("conclaved", "backup", "--admin", f"https://{self.hosts[0]}:2180", "--ca",
                                self.cluster / "operator/server-ca.crt", "--certificate",
                                self.cluster / f"clients/{holder}@red/client.pem", *options, backup)[0]

        self.assertEqual([back_up("app", "--tenant", "red"), back_up("root", "--tenant", "blue"), back_up("root")], [1, 1, 1])
        self.assertEqual(back_up("root", "--tenant", "red"), 0)
        self.run_program("conclave", "--tenant", "red", "backup", backup)
        self.run_program("conclave", "tenant", "load", "blue", backup)
        self.assertEqual(self.run_program("conclave", "--tenant", "blue", "get", "/mine").strip(), "mark-of-red")


if __name__ == "__main__":
    testbed.main()
