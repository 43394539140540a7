#!/usr/bin/python3
"""Writes the data directory that earlier_data_test.py opens: make_earlier_data.py EARLIER_CONCLAVED

earlier_data.tar.xz comes from the program of commit 9dec38b, before there were tables for keys of etcd clients. A part of
the data is in the checkpoint, the rest in the log of a killed server. expected.json says what clients saw last.
"""

import json
import os
import sys
import tarfile

import harness
from backup_test import tree_of
from harness import await_that

ARCHIVE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "earlier_data.tar.xz")
CONTAINER, TTL = 4, 5


def described(tree):
    """The result of `tree_of` in a form that JSON can hold."""
    return {path: [None if data is None else data.hex(), stat] for path, (data, stat) in tree.items()}


class Maker(harness.TestCase):

    def runTest(self):
        node = self.node({"preAllocSize": 1, "checkpointIntervalMs": 100, "extendedTypesEnabled": "true"}).start()
        session = self.session(node, timeout_ms=40000)
        for number in range(40):
            session.must("create", path=f"/node-{number:02}", data=b"%d" % number)
        session.must("create", path="/guarded", data=b"x", acl=[(1, "world", "anyone")])
        session.must("create", path="/" + "long" * 120, data=b"long name")
        session.must("createContainer", path="/container", flags=CONTAINER)
        session.must("create", path="/container/member")
        session.must("createTTL", path="/passing", flags=TTL, ttl=10 ** 12)
        data = os.path.join(node.own_directory, "checkpoint", "data.mdb")
        await_that(lambda: b"node-39" in read(data), "a checkpoint holds the nodes")
        for number in range(10):
            session.must("setData", path=f"/node-{number:02}", data=b"changed")
        session.must("delete", path="/node-10")
        session.must("create", path="/mine", flags=1)
        expected = {"tree": described(tree_of(session)),
                    "session": [session.session_id, session.password.hex()]}
        node.kill()
        with open(os.path.join(node.data_directory, "expected.json"), "w", encoding="ascii") as file:
            json.dump(expected, file)
        with tarfile.open(ARCHIVE, "w:xz", preset=9) as archive:
            archive.add(node.data_directory, ".", filter=without_owner)
        print(f"{ARCHIVE}: {os.path.getsize(ARCHIVE)} bytes")


def read(path):
    with open(path, "rb") as file:
        return file.read()


def without_owner(entry):
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


if __name__ == "__main__":
    harness.PROGRAM = os.path.abspath(sys.argv[1])
    sys.exit(not harness.unittest.TextTestRunner().run(Maker()).wasSuccessful())
