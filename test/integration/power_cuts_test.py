#!/usr/bin/env python3
"""Power cuts under ext4 and XFS: power_cuts_test.py CONCLAVED

Each scenario first runs to its end, where the power is cut, and counts the flushes of the disks. It then runs again from
empty disks, with a cut at one of those flushes; CONCLAVE_TEST_CUTS says how often. The seed chooses the flushes, the requests
and the writes that survive. It cannot fix the order of the threads, so a failure may need several runs to return.

Needs root, FUSE and loop devices, and is skipped without them.
"""

import contextlib
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys
import unittest

from backups import BackupTest, conclaved
from doctor_command import WHOLE, doctor
from harness import servers, testbed
from harness.ensembles import Cluster, Ensemble, enrol
from harness.etcd.key_clients import keys_of, open_port
from harness.system.machines import in_own_namespaces
from harness.testbed import await_that
from harness.zookeeper.trees import tree_of
from modelled_load import Model
from power_supplies import PowerSupply, can_mount, has_fuse, make_image
from volatile_cache import PAGE_SIZE

CUT_COUNT = int(os.environ.get("CONCLAVE_TEST_CUTS", "2"))
AT_THE_END = 0
UNSUPPORTED = "this system lacks FUSE, loop devices or the file system"

# Checkpoints, new segments and purges follow each other closely, so that many cuts hit them.
BUSY_STORAGE = {"preAllocSize": 1, "checkpointSizeInKb": 256, "checkpointIntervalMs": 100, "logRetentionInKb": 0}


def serves(node):
    return " serving role=" in node.log()


def has_checksums(node):
    return re.search("checksums complete|checkpoint opened.* checksums=true", node.log())


def writes_directly(node):
    """True if the server has opened a segment of its log with O_DIRECT."""
    process = pathlib.Path(f"/proc/{node.process.pid}")
    for link in process.glob("fd/*"):
        with contextlib.suppress(FileNotFoundError):    # a descriptor of other work was closed
            if link.readlink().name.startswith("log.0"):
                flags = re.search(r"flags:\s*(\d+)", (process / "fdinfo" / link.name).read_text(encoding="ascii"))
                if int(flags[1], 8) & os.O_DIRECT:
                    return True
    return False


def release_ports(kept_count):
    """Each claim takes a descriptor, and a long run makes thousands."""
    while len(servers.CLAIMS) > kept_count:
        servers.CLAIMS.pop().close()


def whole_log(node):
    return pathlib.Path(node.log_path).read_text(encoding="utf-8")


def spread(numbers, flush_count):
    """Draws one flush from each of CUT_COUNT equal parts; all flushes if there are fewer."""
    bounds = sorted({flush_count * part // CUT_COUNT for part in range(CUT_COUNT + 1)})
    return [numbers.randrange(low, high) + 1 for low, high in zip(bounds, bounds[1:])]


class PowerCase(BackupTest):
    """Has the steps of the scenarios."""

    file_system = None
    sector_size = 512

    @classmethod
    def setUpClass(cls):
        if not has_fuse() or not can_mount(cls.file_system):
            raise unittest.SkipTest(UNSUPPORTED)

    def cut_everywhere(self, scenario):
        seed = testbed.seed()
        flush_count = self.run_once(scenario, seed, AT_THE_END)
        flushes = spread(random.Random(f"{seed} {self.id()}"), flush_count)
        print(f"cuts at the end and at {flushes} of {flush_count} flushes", file=sys.stderr)
        self.assertTrue(flushes)
        for flush in flushes:
            with self.subTest(seed=seed, flush=flush):
                self.run_once(scenario, seed, flush)

    def run_once(self, scenario, seed, flush):
        """Returns the number of flushes before the last cut."""
        self.numbers = random.Random(f"{seed} {self.id()} {flush}")
        self.model, self.nodes = Model(self.numbers), []
        with contextlib.ExitStack() as self.cleanups:
            self.cleanups.callback(release_ports, len(servers.CLAIMS))
            self.cleanups.callback(self.model.stop)
            try:
                scenario(flush)
            except Exception as failure:
                failure.add_note("\n".join(f"--- {node.directory}\n{node.log_tail(8000)}" for node in self.nodes))
                raise
        return self.flush_count

    def make_servers(self, count, on_disks=None, settings=BUSY_STORAGE):
        """Makes servers that are not started. The first `on_disks` of them, or all, share the power supply."""
        self.nodes = Ensemble(self, settings, count).nodes if count > 1 else [self.node(settings)]
        self.powered = self.nodes[:on_disks]
        open_port(*self.nodes)
        self.power = PowerSupply(self.scratch, [make_image(self.scratch, self.file_system) for _ in self.powered], self.numbers)
        for image in self.power.images:
            self.cleanups.callback(os.remove, image)
        self.cleanups.callback(self.power.switch_off)
        self.cleanups.callback(self.end_servers)
        self.boot()
        if count > 1:
            for number, node in enumerate(self.powered, 1):
                enrol(node, number)
        self.power.sync()
        return self.nodes

    def end_servers(self):
        processes = [node.process for node in self.nodes if node.process]
        if self.power.process:
            self.power.cut(processes)
        Cluster(self.nodes).kill()

    def boot(self):
        self.power.switch_off()
        self.power.switch_on()
        self.power.mount([node.data_directory for node in self.powered], self.sector_size)

    def start_all(self):
        Cluster(self.nodes).start()
        if len(self.nodes) > 1:
            await_that(lambda: servers.all_vote(map(whole_log, self.nodes)), "all vote")

    def write(self, node, count):
        self.model.start(node)
        self.await_unless_cut(lambda: self.model.has_written(count), "the writers make progress")
        self.model.stop()

    def await_unless_cut(self, condition, what):
        await_that(lambda: self.power.is_cut() or self.model.failures() or condition(), what)
        self.assertEqual(self.model.failures(), [])

    def cut_under_load(self, flush, write_count, clients_of=None, is_done=lambda: True):
        """Starts the stopped servers and the load, and cuts the power at the flush, or else when the work is done."""
        self.power.arm(flush)
        for node in self.nodes:
            if not node.is_running():
                node.launch()
        for node in clients_of or self.nodes:
            self.await_unless_cut(lambda: serves(node), "the server serves")
            if not self.power.is_cut():
                self.model.start(node)
        self.await_unless_cut(lambda: self.model.has_written(write_count) and is_done(), "the work is done")
        self.cut([node.process for node in self.powered])

    def cut(self, processes):
        self.power.cut(processes)
        self.flush_count = self.power.flush_count
        self.model.stop()
        self.boot()

    def assert_recovery(self):
        """The report of doctor is checked last, so that its failure also shows that the servers had no trouble."""
        reports = [doctor(node.data_directory) for node in self.powered if os.path.exists(node.own_directory)]
        Cluster(self.nodes).start()
        for node in self.nodes:
            self.model.verify_znodes(node)
            self.model.verify_keys(node)
        for node in self.nodes:
            self.write(node, 1)
            self.assertEqual(re.findall("quarantine: .*", whole_log(node)), [])
        for code, text in reports:
            self.assertEqual(code, WHOLE, text)


class Scenarios:

    def test_the_sectors_decide_how_the_log_is_written(self):
        def scenario(_flush):
            node, = self.make_servers(1, settings={})
            self.write(node.start(), 1)
            self.assertEqual(writes_directly(node), self.sector_size == 512)
            self.cut([node.process])
        self.run_once(scenario, testbed.seed(), AT_THE_END)

    def test_a_first_start(self):
        def scenario(flush):
            self.make_servers(1)
            self.cut_under_load(flush, 2)
            self.assert_recovery()
        self.cut_everywhere(scenario)

    def test_a_first_start_of_three_servers(self):
        def scenario(flush):
            self.make_servers(3)
            self.cut_under_load(flush, 2)
            self.assert_recovery()
        self.cut_everywhere(scenario)

    def test_a_load_with_checkpoints(self):
        def scenario(flush):
            self.make_servers(1)
            self.start_all()
            self.cut_under_load(flush, 60)
            self.assert_recovery()
        self.cut_everywhere(scenario)

    def test_a_load_on_three_servers(self):
        def scenario(flush):
            self.make_servers(3)
            self.start_all()
            self.cut_under_load(flush, 20)
            self.assert_recovery()
        self.cut_everywhere(scenario)

    def test_the_recovery_from_another_cut(self):
        def scenario(flush):
            self.make_servers(1)
            self.cut_under_load(AT_THE_END, 20)
            self.cut_under_load(flush, 2)
            self.assert_recovery()
        self.cut_everywhere(scenario)

    def test_the_installation_of_a_snapshot_over_old_data(self):
        self.cut_installations(is_emptied=False)

    def test_the_installation_of_a_snapshot_on_an_empty_disk(self):
        self.cut_installations(is_emptied=True)

    def cut_installations(self, is_emptied):
        def scenario(flush):
            behind, *others = self.make_servers(3, on_disks=1)
            self.start_all()
            self.write(behind, 5)
            behind.kill()
            if is_emptied:
                shutil.rmtree(behind.own_directory)
                self.power.sync()
            self.write_until_logs_are_purged(others)
            self.cut_under_load(flush, 2, others[:1], lambda: "snapshot installed" in behind.log() and serves(behind))
            self.assert_recovery()
        self.cut_everywhere(scenario)

    def write_until_logs_are_purged(self, nodes):
        """The restart at the end also empties the entries that a leader keeps in memory."""
        def segments():
            return {path for node in nodes for path in pathlib.Path(node.log_directory).glob("log.0*")}
        Cluster(nodes).start()
        before = segments()
        self.session(nodes[0]).must("sync", path="/")
        self.model.start(nodes[0])
        self.await_unless_cut(lambda: not before & segments(), "the logs are purged")
        self.model.stop()
        Cluster(nodes).kill()
        Cluster(nodes).start()

    def test_the_migration_to_page_checksums(self):
        def scenario(flush):
            node, = self.make_servers(1)
            self.write(node.start(), 60)
            self.assertEqual(node.terminate(), 0)
            pathlib.Path(node.own_directory, "checkpoint", "data.sums").unlink(missing_ok=True)
            self.power.sync()
            self.cut_under_load(flush, 5, is_done=lambda: has_checksums(node))
            self.assert_recovery()
            await_that(lambda: has_checksums(node), "the checksums are complete")
        self.cut_everywhere(scenario)

    def test_a_restore(self):
        def contents(node):
            return tree_of(self.session(node)), keys_of(self, node).read()

        source = self.server(**{"etcd.clientPort": testbed.free_port()})
        filler = Model(random.Random(1))
        filler.start(source)
        self.addCleanup(filler.stop)
        await_that(lambda: filler.has_written(20), "the source is filled")
        self.take(source)
        filler.stop()
        self.take(source)
        expected = contents(self.restored(settings={"etcd.clientPort": testbed.free_port()})[0].start())

        def scenario(flush):
            node, = self.make_servers(1)
            restore = ["restore", self.backup, node.data_directory]
            self.power.arm(flush)
            tool = subprocess.Popen(servers.dying_with_parent([testbed.PROGRAM, *restore]), stdout=subprocess.DEVNULL)
            self.cleanups.callback(self.power.cut, [tool])
            self.await_unless_cut(lambda: tool.poll() is not None, "the restore ends")
            self.assertIn(tool.poll(), (None, 0))
            self.cut([tool])
            has_begun = os.path.exists(os.path.join(node.own_directory, "identity"))
            if not has_begun or doctor(node.data_directory)[0] != WHOLE:
                self.assertNotEqual(tool.returncode, 0, "the restore has reported success")
                if has_begun:
                    node.refuses_to_start()
                shutil.rmtree(node.own_directory, ignore_errors=True)       # as docs/backup.md says
                code, text = conclaved(*restore)
                self.assertEqual(code, 0, text)
            self.assertTrue(contents(node.start()) == expected, "the data differs from the backup")
        self.cut_everywhere(scenario)

    def test_the_model_finds_the_loss_without_syncs(self):
        def scenario(flush):
            node, = self.make_servers(1, settings={"forceSync": "no"})
            self.model.start(node.start())
            self.await_unless_cut(lambda: self.model.has_written(1), "the first writes")
            self.power.sync()
            count = len(self.model.key_writers[0].acknowledged) + self.model.znode_loads[0].writer.acknowledged
            self.await_unless_cut(lambda: self.model.has_written(count + 50), "further writes")
            self.cut([node.process])
            node.start()
            self.assertRaisesRegex(AssertionError, "acknowledged key .* is missing", self.model.verify_keys, node)
            self.assertRaisesRegex(AssertionError, "no prefix of", self.model.verify_znodes, node)
        self.run_once(scenario, testbed.seed(), AT_THE_END)


class VolatileDisk(testbed.TestCase):

    @unittest.skipUnless(has_fuse(), UNSUPPORTED)
    def test_a_cut_keeps_the_flushed_writes_and_a_share_of_the_others(self):
        power = PowerSupply(self.scratch, [make_image(self.scratch)], random.Random(1))
        self.addCleanup(power.switch_off)
        power.switch_on()
        power.arm(2)
        with open(power.disk(0), "r+b", buffering=0) as disk:
            for letter in (b"a", b"b"):
                for _ in range(100):
                    disk.write(letter * PAGE_SIZE)
                flush = subprocess.Popen(["sync", power.disk(0)])
                await_that(lambda: power.is_cut() or flush.poll() == 0, "the flush ends")
            power.cut([flush])
            disk.write(b"c" * PAGE_SIZE)
            os.fsync(disk.fileno())
        power.switch_off()
        with open(power.images[0], "rb") as image:
            kept = [set(image.read(100 * PAGE_SIZE)) for _ in range(3)]
        self.assertEqual(kept, [set(b"a"), set(b"b\0"), set(b"\0")])


class Ext4(Scenarios, PowerCase):
    file_system = "ext4"


class Xfs(Scenarios, PowerCase):
    file_system = "xfs"


class LargeSectors(PowerCase):
    """The log of such a disk goes through the page cache."""

    file_system = "ext4"
    sector_size = 4096
    test_the_sectors_decide_how_the_log_is_written = Scenarios.test_the_sectors_decide_how_the_log_is_written
    test_a_load_with_checkpoints = Scenarios.test_a_load_with_checkpoints
    test_the_recovery_from_another_cut = Scenarios.test_the_recovery_from_another_cut


if __name__ == "__main__":
    in_own_namespaces("mount", [], ["true"])
    testbed.main()
