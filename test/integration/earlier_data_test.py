#!/usr/bin/python3
"""The data that release 0.1.0 has stored, from make_earlier_data.py: earlier_data_test.py CONCLAVED"""

import json
import os
import tarfile

import lmdb

import harness
from backup_test import conclaved, tree_of
from harness import main
from key_clients import keys_of, open_port
from make_earlier_data import ARCHIVE, described


def format_of(node):
    """Of the checkpoint of a server that is not running."""
    environment = lmdb.open(os.path.join(node.own_directory, "checkpoint"), max_dbs=16, readonly=True, lock=False)
    with environment.begin() as transaction:
        found = transaction.get(b"format_version", db=environment.open_db(b"meta", transaction, create=False))
    environment.close()
    return int.from_bytes(found, "big")


class EarlierData(harness.TestCase):

    def setUp(self):
        super().setUp()
        self.earlier = self.node()
        with tarfile.open(ARCHIVE) as archive:
            archive.extractall(self.earlier.data_directory)
        with open(os.path.join(self.earlier.data_directory, "expected.json"), encoding="ascii") as file:
            self.expected = json.load(file)

    def assert_has_everything(self):
        found = described(tree_of(self.session(self.earlier)))
        self.assertEqual(json.loads(json.dumps(found)), self.expected["tree"])

    def test_it_opens_whole(self):
        code, text = conclaved("doctor", self.earlier.data_directory)
        self.assertEqual(code, 0, text)
        self.earlier.start()
        self.assert_has_everything()
        number, password = self.expected["session"]
        client = self.connect(self.earlier)
        client.send_handshake(timeout_ms=40000, session_id=number, password=bytes.fromhex(password))
        self.assertEqual(client.receive().fields["sessionId"], number)

    def test_its_format_rises_with_the_first_write_of_an_etcd_client(self):
        open_port(self.earlier)
        self.earlier.start()
        client = keys_of(self, self.earlier)
        self.assertEqual((client.revision(), client.values()), (1, {}))
        self.earlier.terminate()
        self.assertEqual(format_of(self.earlier), 1)
        self.earlier.start()
        keys_of(self, self.earlier).put(b"a", b"1")
        self.earlier.terminate()
        self.assertEqual(format_of(self.earlier), 2)
        self.earlier.start()
        self.assertEqual(keys_of(self, self.earlier).values(), {b"a": b"1"})
        self.assert_has_everything()


if __name__ == "__main__":
    main()
