#!/usr/bin/python3
"""The chart's configuration, hooks and jobs work with real servers: processes_test.py CONCLAVED [TEST...]"""

import contextlib
import os
import shutil
import sys
import tempfile
import time
import unittest
from pathlib import Path

from cluster import helm_program, run
from processes import Release, enter_namespaces
from servers import await_that

WITH_BACKUPS = {"replicas": 1, "backup": {"enabled": True, "keep": 2}}


class ReleaseTest(unittest.TestCase):
    def setUp(self):
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.release = self.enterContext(contextlib.closing(Release(self.scratch)))
        self.claim = self.scratch / "conclave-backups"

    def install(self, **values):
        self.assertEqual(self.release.sync(**values), "")
        self.release.await_ready()

    def lose_volumes(self, *ordinals):
        self.release.stop(*ordinals)
        for each in ordinals:
            shutil.rmtree(self.scratch / f"data-conclave-{each}")

    def backups(self):
        return sorted(each.name for each in self.claim.glob("2*"))

    def run_backup(self):
        await_that(lambda: time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()) not in self.backups(), "the backup gets a new name")
        return self.release.run_job(self.release.objects["CronJob", "conclave-backup"]["spec"]["jobTemplate"])

    def back_up(self):
        done = self.run_backup()
        self.assertEqual(done.returncode, 0, done.stderr)
        return os.readlink(self.claim / "latest")


class BackupTest(ReleaseTest):
    def setUp(self):
        super().setUp()
        self.install(**WITH_BACKUPS)
        self.release.put(b"kept")
        self.first = self.back_up()

    def start_empty(self):
        self.lose_volumes(0)
        self.install(**WITH_BACKUPS)

    def restore(self, path):
        self.lose_volumes(0)
        self.install(**WITH_BACKUPS, restore={"claim": "conclave-backups", "path": path})
        self.assertTrue(self.release.has(b"kept"))

    def assert_backup_is_refused(self):
        before = self.backups(), (self.claim / "latest").resolve()
        done = self.run_backup()
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"restore {before[0][-1]}", done.stderr)
        self.assertEqual((self.backups(), (self.claim / "latest").resolve()), before)

    def test_an_empty_cluster_changes_no_backup_and_a_restored_one_continues(self):
        self.start_empty()
        self.assert_backup_is_refused()
        (self.claim / "latest").unlink()
        self.assert_backup_is_refused()
        self.restore(self.first)
        self.assertEqual([self.back_up(), self.back_up()], self.backups())

    def test_in_a_mixed_claim_each_cluster_rotates_only_its_own_backups(self):
        (self.claim / self.first).rename(self.scratch / "aside")
        self.start_empty()
        self.back_up()
        (self.scratch / "aside").rename(self.claim / "20200101T000000Z")
        of_empty = [self.back_up(), self.back_up()]
        self.assertEqual(self.backups(), ["20200101T000000Z", *of_empty])
        self.restore("20200101T000000Z")
        self.assertEqual([*of_empty, self.back_up(), self.back_up()], self.backups())

    def test_a_damaged_backup_and_a_directory_named_latest_stay(self):
        (self.claim / "latest").unlink()
        shutil.copytree(self.claim / self.first, self.claim / "latest")
        (self.claim / self.first / "backup.json").write_text("{")
        self.assertEqual([self.first, self.back_up(), self.back_up()], self.backups())
        run("conclaved", "backup", "--verify", *self.claim.glob("latest-before-*"))

    def test_a_cluster_from_a_snapshot_file_of_the_claim_is_accepted_but_not_the_next_empty_one(self):
        run("etcdctl", f"--endpoints={self.release.address(0)}:2379", "snapshot", "save", self.claim / "keys.db",
            env={"PATH": os.environ["PATH"]})
        self.restore("keys.db")
        self.assertEqual([self.first, self.back_up(), self.back_up()], self.backups())
        self.start_empty()
        self.assert_backup_is_refused()


if __name__ == "__main__":
    helm_program()  # may download, which needs the network of the machine
    enter_namespaces()
    os.environ["PATH"] = f"{Path(sys.argv.pop(1)).resolve().parent}:{os.environ['PATH']}"
    unittest.main()
