#!/usr/bin/python3
"""Prints the longest pause of a writer while three members of the etcd on the PATH are taken over: etcd_takeover.py CONCLAVED"""

import base64
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "integration"))

import harness  # noqa: E402
from etcd_moves import MoveCase  # noqa: E402

KEYS_PER_TXN = 1000


def put_of(number):
    return {"request_put": {"key": base64.b64encode(b"filled/%09d" % number).decode(), "value": "eHh4" * 33}}


class Pause(MoveCase):
    def measure(self, key_count):
        first = self.make_etcd(flags={"election-timeout": 1000, "max-txn-ops": KEYS_PER_TXN})[0]
        self.start_etcd()
        for start in range(0, key_count, KEYS_PER_TXN):
            first.call_when_possible("kv/txn", success=[put_of(start + each) for each in range(KEYS_PER_TXN)])
        began = time.monotonic()
        self.start_copies()
        copy_s = time.monotonic() - began
        self.start_writer()
        self.switch()
        self.assert_moved()
        print(f"{key_count} keys: first copy {copy_s:.1f} s, longest pause {self.writer.longest_pause_s():.2f} s")

    def test_a_thousand_keys(self):
        self.measure(1000)

    def test_a_million_keys(self):
        self.measure(1_000_000)


if __name__ == "__main__":
    harness.main()
