#!/usr/bin/env python3
"""The port for etcd clients: etcd_port_test.py CONCLAVED

etcd's own client uses it unmodified. Bad input costs its sender the answer or the connection, and one log line; other
clients notice nothing, and afterwards memory is what it was.
"""

import os
import select
import shutil
import signal
import socket
import ssl
import subprocess
import time
import unittest
import urllib.request

from harness import testbed
from harness.certificates import Authority
from harness.etcd.h2_client import (CONTINUATION, DATA, END_HEADERS, END_STREAM, GOAWAY, HEADERS, PING, PREFACE, RST_STREAM,
                                    SETTINGS, Client, call_head, call_with_gzip, field, frame)
from harness.testbed import LOOPBACK, TestCase, await_that, free_port, is_instrumented

PUT, WATCH = b"/etcdserverpb.KV/Put", b"/etcdserverpb.Watch/Watch"
MEMORY_SLACK_KIB = 32 * 1024
PROTOCOL_ERROR, REFUSED_STREAM = 1, 7


def grpc_status(code):
    """The value of that field, as it is in a frame."""
    text = str(code).encode()
    return bytes([len(text)]) + text


def etcdctl(port, *arguments, scheme="http", timeout_s=30):
    """The output of the program."""
    done = subprocess.run(
        ["etcdctl", f"--endpoints={scheme}://{LOOPBACK}:{port}", *arguments], env=dict(os.environ, ETCDCTL_API="3"),
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=timeout_s, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"etcdctl {arguments}: {done.stdout}")
    return done.stdout


class EtcdPort(TestCase):
    def serve(self, settings=None):
        port = free_port()
        server = self.node({"etcd.clientPort": port, **(settings or {})})
        server.launch()
        return server.await_serving(), port

    def client(self, port, **options):
        made = Client(port, **options)
        self.addCleanup(made.close)
        return made


@unittest.skipUnless(shutil.which("etcdctl"), "etcdctl is not installed")
class Etcdctl(EtcdPort):
    def test_metrics_have_the_names_of_etcd(self):
        _, port = self.serve()
        for key in "ab":
            etcdctl(port, "put", key, "1")
        member = etcdctl(port, "member", "list").split(",")[0]
        with urllib.request.urlopen(f"http://{LOOPBACK}:{port}/metrics") as page:
            lines = page.read().decode().splitlines()
        for line in ('etcd_server_version{server_version="3.7.5"} 1', f'etcd_server_id{{server_id="{member}"}} 1',
                     "etcd_server_has_leader 1", "etcd_server_is_leader 1", "etcd_server_is_learner 0",
                     "# TYPE etcd_mvcc_put_total counter", "etcd_mvcc_put_total 2", "etcd_debugging_mvcc_keys_total 2",
                     "etcd_debugging_mvcc_current_revision 3", "etcd_server_quota_backend_bytes 2147483648"):
            self.assertIn(line, lines)
        values = dict(line.rsplit(" ", 1) for line in lines if not line.startswith("#"))
        self.assertEqual(len([name for name in values if name.startswith("conclave_build_info{")]), 1)
        self.assertAlmostEqual(float(values["process_start_time_seconds"]), time.time(), delta=600)

    def test_a_url_as_authority_is_accepted_and_malformed_fields_are_not(self):
        _, port = self.serve()
        self.assertIn("3.7.5", etcdctl(port, "endpoint", "status"))
        for name, value in ((b":path", b"/health"), (b"token", b"a\nb"), (b"Token", b"a"), (b"", b"a")):
            client = self.client(port)
            client.begin_call(1, b"/etcdserverpb.KV/Range", field(name, value))
            self.assertEqual(int.from_bytes(client.await_frame(RST_STREAM, 1), "big"), PROTOCOL_ERROR)

    def test_a_key_is_written_read_watched_and_deleted(self):
        _, port = self.serve()
        self.assertEqual(etcdctl(port, "put", "a", "1"), "OK\n")
        self.assertEqual(etcdctl(port, "get", "a"), "a\n1\n")
        self.assertEqual(etcdctl(port, "del", "a"), "1\n")
        watching = subprocess.Popen(
            ["etcdctl", f"--endpoints={LOOPBACK}:{port}", "watch", "b"], env=dict(os.environ, ETCDCTL_API="3"),
            stdout=subprocess.PIPE, text=True)
        self.addCleanup(watching.stdout.close)
        self.addCleanup(watching.wait)
        self.addCleanup(watching.kill)
        # The watch may begin after the first of them.
        await_that(lambda: etcdctl(port, "put", "b", "2") and self.has_line(watching), "an event")

    @staticmethod
    def has_line(process):
        return bool(select.select([process.stdout], [], [], 0.2)[0])

    def test_tls_is_spoken_with_the_keys_of_other_clients(self):
        authority = Authority(os.path.join(self.scratch, "keys"))
        keys = authority.issue("server") + ".pem"
        secure = free_port()
        _, port = self.serve({
            "etcd.secureClientPort": secure, "etcd.portUnification": "true", "ssl.keyStore.location": keys})
        for each in (secure, port):
            etcdctl(each, f"--cacert={authority.certificate}", "put", "a", "1", scheme="https")
        etcdctl(port, "put", "a", "2")


class Protocols(EtcdPort):
    def test_one_port_speaks_http_1_and_http_2(self):
        _, port = self.serve()
        with socket.create_connection((LOOPBACK, port), testbed.WAIT_S) as plain:
            plain.sendall(b"GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
            answer = b"".join(iter(lambda: plain.recv(4096), b""))
        self.assertIn(b"200 OK", answer.splitlines()[0])
        client = self.client(port)
        client.send(frame(PING, payload=b"12345678"))
        self.assertEqual(client.await_frame(PING), b"12345678")

    def test_calls_with_gzip_that_arrive_together_are_all_answered(self):
        _, port = self.serve()
        client = self.client(port)
        put = b"\n\1a\x12\x80\x80\x20" + bytes(1 << 19)  # a value of 512 KiB
        streams = range(1, 100, 2)
        client.send(*(call_with_gzip(each, PUT, put) for each in streams))
        for _ in streams:
            client.await_frame(DATA)
        self.assertIn('"version":50', etcdctl(port, "get", "a", "--keys-only", "-w", "json"))

    def test_the_preface_may_come_byte_by_byte(self):
        _, port = self.serve()
        with socket.create_connection((LOOPBACK, port), testbed.WAIT_S) as slow:
            slow.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for each in PREFACE + frame(SETTINGS):
                slow.sendall(bytes([each]))
            self.assertEqual(slow.recv(9)[3], SETTINGS)

    def test_tls_offers_http_2_first(self):
        authority = Authority(os.path.join(self.scratch, "keys"))
        keys = authority.issue("server") + ".pem"
        port = free_port()
        server = self.node({"etcd.secureClientPort": port, "ssl.keyStore.location": keys})
        server.launch()
        server.await_serving()
        context = ssl.create_default_context(cafile=authority.certificate)
        context.set_alpn_protocols(["http/1.1", "h2"])
        client = self.client(port, wrap=lambda plain: context.wrap_socket(plain, server_hostname=LOOPBACK))
        self.assertEqual(client.socket.selected_alpn_protocol(), "h2")
        client.await_frame(SETTINGS)


class Start(EtcdPort):
    def test_a_port_that_is_taken_keeps_the_server_from_starting(self):
        with socket.create_server((LOOPBACK, 0)) as other:
            port = other.getsockname()[1]
            server = self.node({"etcd.clientPort": port})
            self.assert_says(server.refuses_to_start(), rf"etcd\.clientPort.*{port}.*in use")

    def timed_an_orderly_stop_takes_no_time(self):
        began = time.monotonic()
        self.test_an_orderly_stop_ends_streams()
        self.assertLess(time.monotonic() - began, 10)

    def test_an_orderly_stop_ends_streams(self):
        server, port = self.serve()
        client = self.client(port)
        client.begin_call(1, WATCH)
        client.send(frame(PING, payload=b"12345678"))
        client.await_frame(PING)
        server.process.send_signal(signal.SIGTERM)
        client.await_frame(GOAWAY)
        self.assertIn(grpc_status(14), client.await_frame(HEADERS, 1))
        client.await_close()
        client.close()
        self.assertEqual(server.await_exit(), 0)


class BadInput(EtcdPort):
    """Floods are aimed at a server of the test's own."""

    def setUp(self):
        super().setUp()
        self.server, self.port = self.serve()
        self.memory_before = self.server.resident_kib()

    def tearDown(self):
        self.assertTrue(self.server.is_running(), self.server.log()[-3000:])
        if not is_instrumented():
            await_that(
                lambda: self.server.resident_kib() < self.memory_before + MEMORY_SLACK_KIB, "the memory is free again")
        good = self.client(self.port)
        good.send(frame(PING, payload=b"still up"))
        self.assertEqual(good.await_frame(PING), b"still up")
        super().tearDown()

    def flood(self, frames_of):
        """Sends frames for one stream after the other, and reads nothing, until the server closes the connection."""
        client = self.client(self.port)
        with self.assertRaises(OSError):
            for first in range(1, 40_000_000, 2_000):
                client.send(*[frames_of(stream) for stream in range(first, first + 2_000, 2)])

    def assert_is_refused(self, *frames):
        """The server closes the connection and says why in one line."""
        lines_before = self.server.log().count("etcd connection closed")
        client = self.client(self.port)
        client.send(*frames)
        client.await_close()
        await_that(
            lambda: self.server.log().count("etcd connection closed") > lines_before, "a log line with the reason")

    def test_malformed_frames_close_the_connection(self):
        self.assert_is_refused(frame(DATA, 0, 0, b"no stream"))
        self.assert_is_refused(frame(SETTINGS, 0, 1))
        self.assert_is_refused(frame(PING, 0, 0, b"short"))
        self.assert_is_refused(frame(HEADERS, END_HEADERS, 2, call_head(PUT)))
        self.assert_is_refused(frame(HEADERS, END_HEADERS, 1, b"\xff\xff\xff\xff\xff"))

    def test_a_length_that_lies_is_not_believed(self):
        self.assert_is_refused(frame(DATA, 0, 1, b"", length=0xffffff))
        client = self.client(self.port)
        client.begin_call(1, PUT)
        client.send(frame(DATA, 0, 1, b"\x00\x7f\xff\xff\xff"))
        self.assertIn(grpc_status(8), client.await_frame(HEADERS, 1))

    def test_endless_headers_close_the_connection(self):
        client = self.client(self.port)
        client.send(frame(HEADERS, 0, 1, call_head(PUT)))
        with self.assertRaises(OSError):
            while True:
                client.send(frame(CONTINUATION, 0, 1, field(b"x", b"y" * 100) * 100))

    def test_a_flood_of_resets_is_stopped(self):
        head = call_head(WATCH)
        self.flood(lambda stream: frame(HEADERS, END_HEADERS, stream, head) +
                   frame(RST_STREAM, 0, stream, b"\x00\x00\x00\x08"))

    def test_a_flood_of_pings_is_stopped(self):
        client = self.client(self.port)
        client.send(*[frame(PING, payload=b"12345678")] * 10)
        self.assertIn(b"too_many_pings", client.await_frame(GOAWAY))
        client.await_close()

    def test_streams_beyond_the_bound_are_refused(self):
        client = self.client(self.port)
        head = call_head(PUT)
        for first in range(1, 200_000, 2_000):
            client.send(*[frame(HEADERS, END_HEADERS, stream, head) for stream in range(first, first + 2_000, 2)])
        self.assertEqual(client.await_frame(RST_STREAM)[3], REFUSED_STREAM)
        client.close()  # its streams take memory as long as the server waits for the rest of them

    def test_answers_that_nobody_reads_cost_their_reader_the_connection(self):
        head = call_head(b"/no/such")
        self.flood(lambda stream: frame(HEADERS, END_HEADERS | END_STREAM, stream, head))


if __name__ == "__main__":
    testbed.main()
