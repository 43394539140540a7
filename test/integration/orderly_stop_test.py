#!/usr/bin/env python3
"""Writes in flight when a connection or a server ends, and a server that takes no input: orderly_stop_test.py CONCLAVED"""

import concurrent.futures
import http.client
import json
import struct

from harness import testbed
from harness.ensembles import Ensemble
from harness.etcd.h2_client import DATA, END_HEADERS, END_STREAM, GOAWAY, HEADERS, PING, Client, call_head, frame, message
from harness.etcd.key_clients import Keys, keys_of, open_port
from harness.faults.faulty_disks import FaultyDisk
from harness.testbed import LOOPBACK, TestCase, await_that, free_port


def request(port, method, target, body=None, headers=None):
    """The status and the body."""
    connection = http.client.HTTPConnection(LOOPBACK, port, timeout=testbed.WAIT_S)
    try:
        connection.request(method, target, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read()
    finally:
        connection.close()


def grpc_put(stream, key):
    return (frame(HEADERS, END_HEADERS, stream, call_head(b"/etcdserverpb.KV/Put")) +
            frame(DATA, END_STREAM, stream, message(b"\x0a" + bytes([len(key)]) + key)))


class WithHangingDisk(TestCase):
    """One server whose syncs a test can hold up."""

    settings = {}

    def setUp(self):
        super().setUp()
        self.disk = FaultyDisk(self.scratch)
        self.admin_port = free_port()
        self.server = self.node({"admin.enableServer": "true", "admin.serverPort": self.admin_port, "admin.enableWrites": "true",
                                 **self.settings}, environment=self.disk.environment)
        open_port(self.server)
        self.server.start()
        self.keys = keys_of(self, self.server)
        self.keys.put(b"first", b"")
        self.background = concurrent.futures.ThreadPoolExecutor()
        self.addCleanup(self.background.shutdown)
        self.addCleanup(self.server.kill)

    def status(self):
        return json.loads(request(self.admin_port, "GET", "/v1/status")[1])

    def await_in_flight(self, count):
        metric = f"\nconclave_proposals_in_flight {count}\n".encode()
        await_that(lambda: metric in request(self.admin_port, "GET", "/metrics")[1], f"{count} writes are in flight")


class Standalone(WithHangingDisk):

    def test_a_stop_answers_the_accepted_writes_of_both_protocols_and_executes_no_other(self):
        session = self.session(self.server)
        grpc = Client(self.server.settings["etcd.clientPort"])
        self.addCleanup(grpc.close)
        self.disk.begin("fsync_hangs", "/log/")
        session.start("create", path="/accepted")
        grpc.send(grpc_put(1, b"accepted"))
        json_put = self.background.submit(Keys(self.server).put, b"accepted-json", b"")
        self.await_in_flight(3)

        self.server.process.terminate()
        self.assertEqual(struct.unpack(">II", grpc.await_frame(GOAWAY)[:8]), (2**31 - 1, 0))
        grpc.await_frame(PING)  # without a reply, the stop continues after a second
        self.assertEqual(struct.unpack(">II", grpc.await_frame(GOAWAY)[:8]), (1, 0))
        self.server.await_log("stopping signal=")
        await_that(lambda: not testbed.connects(self.server), "the port is closed")
        session.start("create", path="/late")
        grpc.send(grpc_put(3, b"late"))
        self.disk.end("fsync_hangs")

        self.assertEqual([each.fields["err"] for each in session.await_close()], [0])
        self.assertTrue(grpc.await_frame(DATA, 1))
        self.assertGreater(json_put.result(), 0)
        session.close()
        grpc.close()
        self.assertEqual(self.server.await_exit(), 0)
        self.assertNotIn("cut off", self.server.log())
        self.server.start()
        self.assertEqual(set(keys_of(self, self.server).values()), {b"first", b"accepted", b"accepted-json"})
        self.assertEqual(set(self.session(self.server).must("getChildren", path="/")["children"]), {"zookeeper", "accepted"})

    def test_a_resumed_session_sees_the_write_of_its_last_connection(self):
        first = self.session(self.server)
        self.disk.begin("fsync_hangs", "/log/")
        first.start("create", path="/a")
        self.await_in_flight(1)
        second = self.session(self.server, resume=first)
        second.start("exists", path="/a")
        await_that(lambda: self.status()["outstanding_count"] >= 2, "the read waits")
        self.disk.end("fsync_hangs")
        self.assertEqual(second.reply()["err"], 0)


class Stalled(WithHangingDisk):

    def test_the_health_checks_fail_while_no_input_is_taken(self):
        sessions = [self.session(self.server) for _ in range(4)]
        self.disk.begin("fsync_hangs", "/log/")
        for session in sessions:  # more than the first segment of the log has room for
            session.start("create", path="/large-", flags=2, data=b"x" * 1_000_000)
        self.server.await_log("input stalled: requests of clients have waited for 10 s")
        for path in ("/livez", "/readyz"):
            status, body = request(self.admin_port, "GET", path)
            self.assertEqual((status, json.loads(body)["reasons"][0]["reason"]), (503, "input_stalled"))

        self.disk.end("fsync_hangs")
        self.assertEqual([session.reply()["err"] for session in sessions], [0] * 4)
        self.server.await_log("input resumed")
        self.assertEqual(request(self.admin_port, "GET", "/livez")[0], 200)


class Members(TestCase):

    def write_until_closed(self, session, number):
        """The paths that were acknowledged. Eight writes are in flight all the time."""
        acknowledged = set()
        for _ in range(8):
            session.start("create", path=f"/n{number}-", flags=2)
        while (answer := session.receive()).kind == "reply":
            acknowledged.add(answer.fields["path"][1:])
            session.start("create", path=f"/n{number}-", flags=2)
        session.close()
        return acknowledged

    def test_a_leader_and_a_follower_that_stop_under_load_leave_no_node_unknown(self):
        ensemble = Ensemble(self).start()
        known = {"zookeeper"}
        for choose in (ensemble.leader, lambda: ensemble.followers()[0]):
            stopping = choose()
            sessions = [self.session(stopping) for _ in range(4)]
            before = Ensemble.zxid(stopping)
            with concurrent.futures.ThreadPoolExecutor(4) as background:
                writers = [background.submit(self.write_until_closed, each, number) for number, each in enumerate(sessions)]
                await_that(lambda: Ensemble.zxid(stopping) > before + 100, "the writers are at work")
                self.assertEqual(stopping.terminate(), 0)
            known = known.union(*(each.result() for each in writers))
            ensemble.start()
            reader = self.session(stopping)
            reader.must("sync", path="/")
            self.assertEqual(set(reader.must("getChildren", path="/")["children"]), known)

    def test_a_follower_keeps_its_links_while_it_waits_for_its_last_checkpoint(self):
        ensemble = Ensemble(self)
        disks = ensemble.have_faulty_disks()
        stopping, other = ensemble.start().followers()
        self.addCleanup(stopping.kill)
        self.session(stopping).must("create", path="/unsaved")
        disks[ensemble.nodes.index(stopping)].begin("fsync_hangs", "/checkpoint/")
        stopping.process.terminate()
        stopping.await_log("stopped before the last checkpoint was written")
        self.assertNotIn("nothing has arrived", other.log())


if __name__ == "__main__":
    testbed.main()
