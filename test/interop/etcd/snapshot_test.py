#!/usr/bin/python3
"""Snapshots between Conclave and the programs of etcd 3.4 and 3.7: snapshot_test.py CONCLAVED SCRATCH"""

import hashlib
from pathlib import Path

from etcd_data import ALL_KEYS, Client, etcdctl, observe, run, write_keys, write_users
from etcd_programs import etcd_program
from etcd_servers import LOOPBACK, Cluster, Etcd, free_port
from server_case import QUICK_ETCD, ServerCase, main

# The server, and the program that has the commands `snapshot status` and `snapshot restore`.
PROGRAMS = {"3.4": ("etcd", "etcdctl"), "3.7": (etcd_program("etcd"), etcd_program("etcdutl"))}


def hashes_of(folder):
    return {path: path.is_file() and hashlib.sha256(path.read_bytes()).digest() for path in folder.rglob("*")}


class SnapshotCase(ServerCase):
    def make_etcd(self, version, names=("default",)):
        peers = {name: f"http://{LOOPBACK}:{free_port()}" for name in names}
        return self.own(Cluster([Etcd(self.scratch, QUICK_ETCD, PROGRAMS[version][0], name, peers) for name in names]))

    def save(self, server, *options):
        file = self.scratch / "saved.db"
        self.succeeds(etcdctl(server, *options, "snapshot", "save", file))
        return file

    def restore(self, version, file, *options, names=("default",)):
        cluster = self.make_etcd(version, names)
        for each in cluster.servers:
            self.succeeds(run(PROGRAMS[version][1], "snapshot", "restore", file, *each.restore_options(), *options))
        return cluster


class RestoredDirectories(SnapshotCase):
    def import_members(self, version, *options):
        """Imports each member of a restore in place. Returns a client of one, and what clients saw in etcd."""
        etcd = self.make_etcd(version).servers[0].start()
        compacted = write_keys(Client(etcd))
        seen = observe(write_users(etcd), compacted)
        file, reports = self.save(etcd, "--user=root:root-secret"), set()
        for each in self.restore(version, file, *options, names=("one", "two", "three")).servers:
            member = Path(each.data_directory, "member")
            before = hashes_of(member)
            reports.add(self.succeeds(run(self.conclaved, "import", each.data_directory, each.data_directory)))
            self.assertEqual(hashes_of(member), before)
        report, = reports
        self.assertIn("digest", report)
        self.assertNotIn("note", report)
        server = self.make_conclave({"dataDir": member.parent}).start()
        self.assertEqual(hashes_of(member), before)
        return Client(server, "root"), seen

    def test_all_members_give_the_same_state_and_stay_unchanged(self):
        for version in PROGRAMS:
            with self.subTest(version):
                root, seen = self.import_members(version)
                self.assertEqual(observe(root, seen["compacted"]), seen)

    def test_a_bumped_revision_is_imported_as_compacted(self):
        root, seen = self.import_members("3.7", "--bump-revision=1000", "--mark-compacted")
        self.assertEqual(root.revision(), seen["revision"] + 1000)
        self.assertEqual(root.must("kv/range", **ALL_KEYS)["kvs"], seen["keys"][-1])
        self.assertIn("compacted", root.call("kv/range", key=b"/old", revision=seen["revision"] + 999)["message"])


if __name__ == "__main__":
    main(__doc__)
