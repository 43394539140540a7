#!/usr/bin/env python3
"""etcdctl, the command line client that Debian packages: etcdctl_test.py PROGRAM SCRATCH

PROGRAM is the path of conclaved, or the word `etcd`. Each command runs on PROGRAM and on a real etcd; output and exit code
must be the same. Exits with 77, which ctest calls skipped, where etcdctl or etcd is not installed.
"""

import os
import shutil
import signal
import sys
import unittest

from etcd_data import Client
from etcdctl_commands import TIMEOUT_S, Commands
from harness.etcd.etcd_servers import SKIPPED, await_that, is_etcd_installed, make_etcd_server
from harness.servers import IS_IN_TENANT

PROGRAM, SCRATCH = None, None

# In this order. `LEASE` is the id that the last `lease grant` has shown.
SESSION = """
put /a one
put /a two --prev-kv
put /a three --prev-kv -w json
put /b "two words"
put /c/1 x
put /c/2 y
put /c/3 z
put
put /a
get /a
get /a -w json
get /a -w fields
get /none
get /none -w json
get "" --prefix
get /c --prefix
get /c --prefix --keys-only
get /c --prefix --print-value-only
get /c --prefix --limit=2
get /c --prefix --limit=2 -w json
get /c --prefix --order=DESCEND --sort-by=KEY
get /c --prefix --order=ASCEND --sort-by=VALUE
get /a /c/2
get /b --from-key
get /a --rev=2
get /a --rev=99
get /a --consistency=s
get /a --hex
put /a --ignore-value
put /none --ignore-value
put /a x --ignore-lease
put /a x --lease=123
del /c/1
del /c/2 --prev-kv
del /none
del /c --prefix
del /c --prefix -w json
del "" --from-key=false
lease grant 600
lease list
lease timetolive LEASE
lease timetolive LEASE --keys
put /leased x --lease=LEASE
get /leased -w json
lease timetolive LEASE --keys
lease timetolive LEASE --keys -w json
lease keep-alive --once LEASE
lease revoke LEASE
lease revoke LEASE
lease timetolive LEASE
lease keep-alive --once LEASE
get /leased
lease grant
lease grant x
compaction 4
compaction 4
compaction 99
get /a --rev=3
get /a --rev=4
endpoint health
endpoint health -w json
endpoint status -w json
endpoint status -w fields
member list
alarm list
alarm disarm
defrag
defrag --cluster
endpoint health --cluster
endpoint hashkv
endpoint hashkv --rev=3
endpoint hashkv --rev=99
member add other --peer-urls=nonsense
member remove 123
member promote 123
member update 123 --peer-urls=http://127.0.0.1:1
move-leader 123
snapshot save snapshot.db
version
lock /lock echo "inside"
lock /lock false
""".strip().splitlines()

TRANSACTIONS = (
    'value("/a") = "x"\n\nput /txn yes\nget /a\n\nput /txn no\n\n',
    'version("/txn") > "5"\n\nput /txn yes\n\nget /txn\ndel /txn\n\n',
    'mod("/none") = "0"\ncreate("/none") = "0"\n\nput /none here\n\n\n',
    '\nget / --prefix\n\n\n',
    'nonsense\n\n\n\n',
    'value("/a") = "x"\n\nput /a 1\nput /a 2\n\n\n',
)


class Etcdctl(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.sides = []
        for program in ("etcd", PROGRAM):
            server = make_etcd_server(program, SCRATCH)
            self.addCleanup(server.kill)
            server.start()
            self.sides.append(Commands(server))

    def same(self, line, text=None):
        expected, shown = (side.run(line, text) for side in self.sides)
        with self.subTest(line, text=text):
            self.assertEqual(shown, expected)

    def test_each_command_shows_the_same(self):
        for line in SESSION:
            if IS_IN_TENANT and " 123" in line and line.startswith(("member", "move-leader")):
                self.assertEqual(self.sides[1].run(line, None), ("", "Error: etcdserver: permission denied", 1))
            else:
                self.same(line)
        for text in TRANSACTIONS:
            self.same("txn -i", text)
            self.same("txn -i -w json", text)
        self.same('get "" --prefix -w json')

    def test_a_raised_alarm_shows_the_same(self):
        self.same("put /kept value")
        for alarm in ("NOSPACE", "CORRUPT"):
            for side in self.sides:
                Client(side.server).must("maintenance/alarm", action="ACTIVATE", memberID=5, alarm=alarm)
            for line in ("alarm list", "put /a b", "get /a", "del /a", "lease grant 60", "endpoint status -w json",
                         "alarm disarm", "alarm list", "put /a b"):
                self.same(line)

    def test_make_mirror_copies_keys_in_both_directions(self):
        for prefix, (source, target) in (("/in", self.sides), ("/out", reversed(self.sides))):
            source.run(f"put {prefix}/key value")
            with source.running(f"make-mirror --prefix={prefix} --dest-prefix={prefix} {target.server.url}"):
                await_that(lambda: "value" in target.run(f"get {prefix}/key")[0], "the key arrives", TIMEOUT_S)

    def watch(self, side, line, count, meanwhile=()):
        """The first lines of a watch; `meanwhile` runs once it shows its first one, or at once if it shows the past."""
        with side.running(line) as process:
            shown = [process.stdout.readline()]
            for other in meanwhile:
                side.run(other)
            shown += [process.stdout.readline() for _ in range(count - 1)]
        return side.normalise("".join(shown)), process.returncode

    def test_watches_show_the_same(self):
        for line in ("put /w 1", "put /w 2", "del /w"):
            self.same(line)
        for line, count, meanwhile in (
            ("watch /w --rev=2", 8, ()),
            ("watch /w --rev=2 --prev-kv", 12, ()),
            ("watch / --prefix --rev=3", 8, ("put /w/1 live",)),
            ("watch /w --rev=2 -- echo changed", 9, ()),
        ):
            with self.subTest(line):
                expected, shown = (self.watch(side, line, count, meanwhile) for side in self.sides)
                self.assertEqual(shown, expected)

    def test_a_lock_is_held_until_its_holder_ends(self):
        for side in self.sides:
            with side.running("lock /l") as holder:
                key = holder.stdout.readline()
                self.assertRegex(key, r"^/l/[0-9a-f]+$")
                with side.running("lock /l") as waiter:
                    await_that(lambda: len(side.run("get /l --prefix --keys-only")[0].split()) == 2, "the other one waits")
                    holder.send_signal(signal.SIGINT)
                    self.assertNotIn(waiter.stdout.readline(), ("", key))

    def test_an_election_has_one_leader(self):
        for side in self.sides:
            with side.running("elect /e first") as leader:
                self.assertRegex(leader.stdout.readline(), r"^/e/[0-9a-f]+$")
                self.assertEqual(leader.stdout.readline(), "first\n")
                with side.running("elect -l /e") as observer:
                    observer.stdout.readline()
                    self.assertEqual(observer.stdout.readline(), "first\n")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    PROGRAM, SCRATCH = sys.argv[1:3]
    if not is_etcd_installed() or shutil.which("etcdctl") is None:
        print("skipped: etcd-server or etcd-client is not installed")
        sys.exit(SKIPPED)
    os.makedirs(SCRATCH, exist_ok=True)
    del sys.argv[1:3]
    unittest.main(verbosity=2)
