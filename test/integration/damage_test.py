#!/usr/bin/python3
"""Disks that return wrong bytes, or none: damage_test.py CONCLAVED

CONCLAVE_TEST_DAMAGES says how often each kind of damage is done to a member of an ensemble. Unreadable sectors need root,
FUSE and loop devices, and are skipped without them.
"""

import contextlib
import fcntl
import glob
import itertools
import os
import pathlib
import random
import shutil
import struct
import subprocess
import sys

import lmdb

import harness
import log_files
from doctor_test import doctor
from ensembles import Ensemble, enrol, names, pause, resume
from harness import Session, await_that
from key_clients import Keys, Refused, keys_of, open_port
from machines import in_own_namespaces
from power_supplies import PowerSupply, can_mount, has_fuse, make_image
from stored_pages import PAGE_SIZE, StoredPages, flip_text, has_all_checksums, overwrite

ROUND_COUNT = int(os.environ.get("CONCLAVE_TEST_DAMAGES", "1"))
FLIPPED_KINDS = ("file header", "catalog", "free list", "upper page", "page head", "row head", "key", "value", "large value",
                 "checksum")
KINDS = (*FLIPPED_KINDS, "zeroed page", "stale page", "cut file")
SETTINGS = {"checkpointIntervalMs": 100, "preAllocSize": 1, "logRetentionInKb": 0}
WITNESS = "votes with its log"
ADMITTED = "storage of a member admitted"
NO_NODE = -101
FIBMAP = 1


def checkpoint_of(node):
    return os.path.join(node.own_directory, "checkpoint")


def await_checkpoint_with(node, text):
    def is_stored():
        return text in pathlib.Path(checkpoint_of(node), "data.mdb").read_bytes() and has_all_checksums(checkpoint_of(node))
    await_that(is_stored, "the checkpoint has the row")


class Data:
    """Znodes and keys whose right answers are known."""

    def __init__(self, test, node, numbers):
        sizes = [9000 if number % 40 == 0 else 60 for number in range(240)]
        self.nodes = {f"/data/node-{number:03}": numbers.randbytes(size) for number, size in enumerate(sizes)}
        self.keys = {b"key-%03d" % number: numbers.randbytes(size) for number, size in enumerate(sizes[:80])}
        with contextlib.closing(Session(node)) as session:
            for path, data in {"/data": b"", **self.nodes}.items():
                session.must("create", path=path, data=data)
        client = keys_of(test, node)
        for key, value in self.keys.items():
            client.put(key, value)
        self.test = test

    def verify(self, node):
        """Raises OSError or `Refused` if the server does not answer, and fails the test for a wrong answer."""
        with contextlib.closing(Session(node)) as session, contextlib.closing(Keys(node)) as client:
            self.test.assertEqual({"/data/" + name for name in names(session, "/data")}, set(self.nodes))
            for path, data in self.nodes.items():
                self.test.assertEqual(session.must("getData", path=path)["data"], data)
            for path in list(self.nodes)[::8]:
                self.test.assertEqual(session.call("exists", path=path + "x")["err"], NO_NODE)
            self.test.assertEqual(client.values(), self.keys)

    def verify_while_served(self, node):
        with contextlib.suppress(OSError, Refused, harness.NoSession, harness.NoReply):
            self.verify(node)


class DamageCase(harness.TestCase):

    def setUp(self):
        super().setUp()
        self.numbers = random.Random(f"{harness.seed()} {self.id()}")

    def start_three(self, settings):
        self.ensemble = Ensemble(self, {**SETTINGS, **settings})
        open_port(*self.ensemble.nodes)
        return self.ensemble

    def await_repair(self, node, log_before=""):
        """The server has set its data aside, has new ones, and votes again."""
        def is_repaired():
            self.assertTrue(node.is_running(), node.log_tail(3000))
            _, found, after = node.log()[len(log_before):].partition("quarantine: ")
            return found and " serving role=" in after and os.path.exists(checkpoint_of(node)) and self.votes(node)
        await_that(is_repaired, "the damaged server is repaired")
        self.ensemble.await_all_serve()
        for each in glob.glob(os.path.join(node.own_directory, "*.damaged-*")):
            shutil.rmtree(each) if os.path.isdir(each) else os.remove(each)

    def votes(self, node):
        is_admitted = all(each.log().count(ADMITTED) > count for each, count in self.admission_counts.items())
        return is_admitted and not {"incomplete", "rebuild"} & set(os.listdir(node.own_directory))

    def watch_admissions(self, besides):
        self.admission_counts = {each: each.log().count(ADMITTED) for each in self.ensemble.nodes if each not in besides}


class OneOfThree(DamageCase):

    def draw(self, kind, node, earlier_file):
        pages = StoredPages(checkpoint_of(node))
        if kind in FLIPPED_KINDS:
            return pages.flipped_bit(kind, self.numbers)
        return pages.replaced_page(earlier_file if kind == "stale page" else b"", self.numbers)

    def damage(self, kind, node, earlier_file):
        if kind == "cut file":      # a map then raises SIGBUS
            pages = StoredPages(checkpoint_of(node))
            os.truncate(pages.path, self.numbers.choice(pages.pages) * PAGE_SIZE)
        else:
            overwrite(self.draw(kind, node, earlier_file))

    def pause_between_checkpoints(self, node):
        """A checkpoint that has begun may have copied a page already, so that its damage would have no effect."""
        def is_paused():
            with lmdb.open(checkpoint_of(node), create=False) as file:
                writers_lock = file.begin(write=True)
                pause(node)
                os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
                writers_lock.abort()
            return has_all_checksums(checkpoint_of(node)) or resume(node)
        await_that(is_paused, "no checkpoint is being written")

    def change_some_pages(self, node):
        """Returns the file as it was before."""
        file = pathlib.Path(checkpoint_of(node), "data.mdb")
        earlier_file = file.read_bytes()
        with contextlib.closing(Session(node)) as session:
            for path in self.numbers.sample([path for path, data in self.data.nodes.items() if len(data) < 100], 10):
                self.data.nodes[path] = self.numbers.randbytes(60)
                session.must("setData", path=path, data=self.data.nodes[path], version=-1)
        await_checkpoint_with(node, self.data.nodes[path])
        await_that(lambda: not file.read_bytes().startswith(earlier_file[:2 * PAGE_SIZE]), "a meta page names the new pages")
        return earlier_file

    def test_each_kind_of_damage_gives_no_wrong_answer_and_is_repaired(self):
        ensemble = self.start_three({"scrubIntervalMs": 300}).start()
        self.data = Data(self, ensemble.leader(), self.numbers)
        for _, kind in itertools.product(range(ROUND_COUNT), KINDS):
            leads, is_stopped = self.numbers.random() < 0.5, self.numbers.random() < 0.3
            print(f"{kind}: leader={leads} stopped={is_stopped}", file=sys.stderr)
            victim = ensemble.leader() if leads else self.numbers.choice(ensemble.followers())
            earlier_file = self.change_some_pages(victim)
            self.watch_admissions(besides=[victim])
            victim.stop() if is_stopped else self.pause_between_checkpoints(victim)
            log_before = "" if is_stopped else victim.log()
            self.damage(kind, victim, earlier_file)
            victim.launch() if is_stopped else resume(victim)
            self.data.verify_while_served(victim)
            self.await_repair(victim, log_before)
            self.data.verify(victim)

    def test_a_sector_that_cannot_be_read_is_repaired(self):
        if not has_fuse() or not can_mount("ext4"):
            self.skipTest("this system lacks FUSE, loop devices or the file system")
        ensemble = self.start_three({"scrubIntervalMs": 1000})
        victim = ensemble.nodes[0]
        power = PowerSupply(self.scratch, [make_image(self.scratch, "ext4")], self.numbers)
        self.addCleanup(power.switch_off)
        self.addCleanup(ensemble.kill)
        power.switch_on()
        power.mount([victim.data_directory])
        enrol(victim, 1)
        data = Data(self, ensemble.start().leader(), self.numbers)
        for _ in range(2 * ROUND_COUNT):
            data.verify(victim)
            self.watch_admissions(besides=[victim])
            victim.stop()
            pages = StoredPages(checkpoint_of(victim))
            with open(pages.path, "rb") as file:
                block, = struct.unpack("i", fcntl.ioctl(file, FIBMAP, struct.pack("i", self.numbers.choice(pages.pages))))
                power.spoil(block * PAGE_SIZE)
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            victim.launch()
            await_that(lambda: " serving role=" in victim.log(), "it serves, with the damage or after its repair")
            data.verify_while_served(victim)
            self.await_repair(victim)
            self.assert_says(victim.log(), r"quarantine: .*data.mdb is damaged at offset \d+: .*(cannot read|cannot be read)")


class NeededVote(DamageCase):

    def setUp(self):
        super().setUp()
        self.leader = self.start_three({"scrubIntervalMs": 300}).start().leader()
        self.first, self.second = self.ensemble.followers()
        self.session(self.leader).must("create", path="/primary", data=b"host")

    def damage(self, node):
        await_checkpoint_with(node, b"primary")
        node.stop()
        self.assertTrue(flip_text(checkpoint_of(node), b"primary"))
        node.launch()
        node.await_log(WITNESS)

    def test_a_server_with_a_damaged_checkpoint_votes_until_the_others_have_a_majority(self):
        self.second.kill()
        self.damage(self.first)

        self.session(self.ensemble.leader()).must("create", path="/while-damaged", data=b"")
        self.leader.kill()
        self.leader.start()         # the witness elects it again
        self.session(self.leader).must("create", path="/after-an-election", data=b"")
        self.assertEqual(self.ensemble.mode(self.first), "")
        with contextlib.closing(Keys(self.first)) as client, self.assertRaisesRegex(Refused, "no leader"):
            client.read(serializable=True)
        self.assertNotIn("quarantine", self.first.log())

        self.watch_admissions(besides=[self.first, self.second])
        self.second.launch()
        self.await_repair(self.first)
        self.assertLessEqual({"primary", "while-damaged", "after-an-election"}, names(self.session(self.first), "/"))

    def test_a_restart_does_not_forget_the_damage(self):
        self.second.kill()
        self.damage(self.first)
        self.first.kill()
        self.first.settings["scrubIntervalMs"] = 0
        self.first.launch()
        self.first.await_log(WITNESS)

    def test_a_server_votes_even_if_its_checkpoint_cannot_be_opened(self):
        self.second.kill()
        self.first.stop()
        os.truncate(os.path.join(checkpoint_of(self.first), "data.mdb"), 0)
        self.first.launch()
        self.first.await_log(WITNESS)
        self.session(self.ensemble.leader()).must("create", path="/while-damaged", data=b"")

    def test_a_witness_passes_on_the_writes_that_only_its_log_has(self):
        self.second.kill()
        self.damage(self.first)
        self.session(self.ensemble.leader()).must("create", path="/while-damaged", data=b"")
        self.leader.kill()
        self.second.start()
        self.assertIn("while-damaged", names(self.session(self.second), "/"))

    def test_two_damaged_servers_are_repaired_one_after_the_other(self):
        for node in self.first, self.second:
            await_checkpoint_with(node, b"primary")
        for node in self.first, self.second:
            node.stop()
            os.truncate(os.path.join(checkpoint_of(node), "data.mdb"), PAGE_SIZE)
        self.ensemble.start()
        for node in self.first, self.second:
            self.assertEqual(self.session(node).must("getData", path="/primary")["data"], b"host")


class Snapshots(DamageCase):

    def test_a_follower_refuses_rows_with_a_wrong_digest_and_their_sender_is_repaired(self):
        """The checksums of the pages are right: the row was wrong before it was written."""
        ensemble = self.start_three({}).start()
        session = self.session(ensemble.leader())
        session.must("create", path="/config", data=b"replicas=3")
        for _ in range(12):         # a new follower then needs a snapshot
            session.must("setData", path="/config", data=bytes(900000), version=-1)
        session.must("setData", path="/config", data=b"replicas=3", version=-1)
        for node in ensemble.nodes:
            await_checkpoint_with(node, b"replicas=3")
        ensemble.kill()         # no handover makes one log longer
        new, sound, wrong = ensemble.nodes
        shutil.rmtree(new.own_directory)
        with lmdb.open(checkpoint_of(wrong), max_dbs=16, map_size=64 << 30) as environment:
            with environment.begin(environment.open_db(b"node", create=False), write=True) as transaction:
                key, value = next((key, value) for key, value in transaction.cursor() if key.endswith(b"config"))
                transaction.delete(key)
                transaction.put(key[:-1] + b"x", value)
        for node in wrong, sound:
            node.launch()
        self.assertIs(ensemble.leader(), wrong)     # the highest id among equal logs

        self.watch_admissions(besides=[new, wrong])
        new.launch()
        new.await_log("was not installed: ")
        self.await_repair(wrong)
        self.assert_says(wrong.log(), r"quarantine: .*digest")
        for node in ensemble.nodes:
            self.assertEqual(self.session(node).must("getData", path="/config")["data"], b"replicas=3")


class LoneServer(DamageCase):

    def store_with_damage(self):
        node = self.node({**SETTINGS, "scrubIntervalMs": 200}).start()
        session = self.session(node)
        for path in "/other", *(f"/other/{number}" for number in range(200)), "/other/150-primary-lock":
            session.must("create", path=path, data=b"host")
        node.stop()
        self.assertTrue(flip_text(checkpoint_of(node), b"primary-lock"))
        return node

    def test_it_stops_only_at_the_damaged_row_and_says_how_to_restore(self):
        node = self.store_with_damage()
        self.assertEqual(doctor(node.data_directory)[0], 1)
        node.start()
        node.await_log("The server stops when a request needs that part")
        self.assertEqual(self.session(node).must("getData", path="/other/7")["data"], b"host")
        with self.assertRaises((OSError, harness.NoReply)):
            self.session(node).call("exists", path="/other/150-primary-lock")
        self.assertEqual(node.await_exit(), 1)
        self.assert_says(node.log(), r"data.mdb is damaged at offset \d+", "restore the newest backup", "conclaved restore")

    def test_it_finds_damage_that_is_older_than_the_checksums(self):
        node = self.store_with_damage()
        os.remove(os.path.join(checkpoint_of(node), "data.sums"))
        self.assert_says(node.refuses_to_start(), "digest", "conclaved restore")

    def test_a_large_file_without_checksums_is_not_served_once_damage_is_known(self):
        node = self.node(SETTINGS).start()
        session = self.session(node)
        for number in range(20):
            session.must("create", path=f"/primary-{number}-lock", data=bytes(1000000))
        node.stop()
        self.assertTrue(flip_text(checkpoint_of(node), b"primary-7-lock"))
        sums = pathlib.Path(checkpoint_of(node), "data.sums")
        sums.unlink()
        self.assertNotIn("serving role=", node.refuses_to_start())
        sums.write_bytes(b"")       # as useless as after a start of an earlier release
        self.assertNotIn("serving role=", node.refuses_to_start())

    def test_the_scrub_finds_a_removed_file(self):
        node = self.node({"scrubIntervalMs": 200}).start()
        os.remove(os.path.join(checkpoint_of(node), "data.mdb"))
        node.await_log("the file was removed or replaced while the server ran")

    def test_the_scrub_repairs_a_damaged_log(self):
        node = self.node({"scrubIntervalMs": 200, "checkpointIntervalMs": 10**9, "preAllocSize": 1}).start()
        session = self.session(node)
        for number in range(20):
            session.must("create", path=f"/node-{number:02}", data=b"")
        segment = log_files.segments(node)[-1]
        log_files.overwrite(segment, pathlib.Path(segment).read_bytes().index(b"/node-05"), b"\xff")

        node.await_log("the damaged part of the log is not needed any more")
        session.must("create", path="/later", data=b"")
        node.kill()
        node.start()
        self.assertEqual(len(names(self.session(node), "/")), 22)


if __name__ == "__main__":
    if subprocess.run(["unshare", "--mount", "true"], stderr=subprocess.DEVNULL).returncode == 0:
        in_own_namespaces("mount", [], ["true"])
    harness.main()
