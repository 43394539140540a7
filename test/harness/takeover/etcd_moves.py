"""Members of the real etcd with their copies, and clients that use both systems without knowing which one answers."""

import base64
import copy
import http.client
import itertools
import subprocess
import threading
import time

from harness.etcd.key_clients import EVERYTHING, Refused
from harness.etcd.named_members import MemberCase, as_words, environment_with, program
from harness.testbed import WAIT_S, await_that

FAILURES = (OSError, ValueError, http.client.HTTPException, Refused)
IS_READY = '"ready for the switch'
FENCE_OF_THREE = 0x4c0c1a00_00000003
READY_MARK = 0x4c0c1a02


def serves(member):
    try:
        return bool(member.call("kv/range", key=b"any"))
    except FAILURES:
        return False


class Writer:
    """Puts new keys at each member in turn, and remembers the header and the time of each acknowledgement."""

    def __init__(self, members):
        self.members, self.acknowledged = members, []
        self.is_stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        for number, member in enumerate(itertools.cycle(self.members)):
            if self.is_stopping.wait(0.01):
                return
            try:
                key = b"written/%d" % number
                self.acknowledged.append((key, member.call("kv/put", key=key)["header"], time.monotonic()))
            except FAILURES:
                pass

    def await_more(self):
        wanted = len(self.acknowledged) + 10
        await_that(lambda: len(self.acknowledged) >= wanted, "further puts")

    def longest_pause_s(self):
        return max(later[2] - earlier[2] for earlier, later in itertools.pairwise(self.acknowledged))

    def stop(self):
        self.is_stopping.set()
        self.thread.join()


class MoveCase(MemberCase):
    """`old` are the members of etcd, and `new` their copies. Both have the same ports."""

    etcd = "etcd"
    variables = {}

    def make_etcd(self, count=3, flags=None, **options):
        self.old = self.founders(count, {"election-timeout": 3000, **(flags or {})}, **options)
        for each in self.old:
            each.program = self.etcd
        return self.old

    def start_etcd(self):
        for each in self.old:
            if not each.is_running():
                each.launch()
        for each in self.old:
            await_that(lambda: serves(each), f"etcd serves on {each.name}")

    def copy_of(self, member):
        made = copy.copy(member)
        made.name, made.program, made.process, made.log_paths = f"copy-{member.name}", program(), None, []
        made.flags = dict(member.flags)
        self.addCleanup(made.assert_no_sanitizer_report)
        self.addCleanup(made.kill)
        return made

    def follow(self, one, **variables):
        return one.launch(["follow", *as_words(one.flags)], {**self.variables, **variables})

    def start_copies(self):
        self.new = [self.follow(self.copy_of(each)) for each in self.old]
        for each in self.new:
            each.await_log(IS_READY)

    def start_writer(self):
        self.writer = Writer(self.old)
        self.addCleanup(self.writer.stop)
        self.writer.await_more()

    def begin_switch(self, *words):
        variables = {**self.variables, "ETCDCTL_ENDPOINTS": ",".join(each.url for each in self.old)}
        command = subprocess.Popen([program(), "switch", *words], env=environment_with(variables), text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(command.communicate)
        self.addCleanup(command.kill)
        return command

    def end_switch(self, command, code=0):
        printed = command.communicate(timeout=3 * WAIT_S)[0]
        self.assertEqual(command.returncode, code, printed + "".join(each.log_tail(2500) for each in self.new))
        return printed

    def switch(self, *words, code=0):
        return self.end_switch(self.begin_switch(*words), code)

    def assert_moved(self):
        """Only Conclave runs, each member has each acknowledged write, and neither revisions nor terms fell."""
        self.writer.await_more()
        self.writer.stop()
        self.assertEqual([each.name for each in self.old if each.is_running()], [])
        written = {key: header["revision"] for key, header, _ in self.writer.acknowledged}
        for each in self.new:
            found = each.await_ready().call_when_possible("kv/range", **{**EVERYTHING, "key": b"written/"})["kvs"]
            self.assertEqual(written.items() - {(base64.b64decode(one["key"]), one["mod_revision"]) for one in found}, set())
        headers = [header for _, header, _ in self.writer.acknowledged]
        self.assertEqual(len({each["cluster_id"] for each in headers}), 1)
        for earlier, later in itertools.pairwise(headers):
            self.assertLess(int(earlier["revision"]), int(later["revision"]))
            self.assertLessEqual(int(earlier["raft_term"]), int(later["raft_term"]))
