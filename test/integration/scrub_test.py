#!/usr/bin/env python3
"""The scrub and a witness, as operators see them: scrub_test.py CONCLAVED"""

import http.server
import json
import re
import shutil
import threading
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import monitoring
import shells
from harness import testbed
from harness.ensembles import Ensemble, preload
from harness.faults.faulty_disks import FaultyDisk
from harness.testbed import LOOPBACK, await_that, four_letter_word, free_port, main

SETTINGS = {"admin.enableServer": "true", "checkpointIntervalMs": 200, "4lw.commands.whitelist": "*",
            "readonlymode.enabled": "true"}
NAME = b"a-name-with-one-bad-bit"


def open_ports(node):
    node.settings.update({"admin.serverPort": free_port(), "etcd.clientPort": free_port()})
    return node


def ask(node, path, port="admin.serverPort", body=None, headers=None, method=None):
    """The status and the text of the answer."""
    request = urllib.request.Request(f"http://{LOOPBACK}:{node.settings[port]}{path}", body, headers or {}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=testbed.WAIT_S) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()


def get(node, path):
    return json.loads(ask(node, path)[1])


def token_file(node):
    return Path(node.data_directory, "admin-token")


def scrub(node, *options):
    return shells.run(node, "scrub", "-k", token_file(node), options=options)


def flip_a_bit(node):
    """In each copy of the name, after the checkpoint that has it is complete."""
    path = Path(node.own_directory, "checkpoint", "data.mdb")
    await_that(lambda: NAME in path.read_bytes() and get(node, "/v1/status")["unsaved_bytes"] == 0, "a checkpoint has the node")
    with open(path, "r+b") as file:
        for found in list(re.finditer(NAME, file.read())):
            file.seek(found.start())
            file.write(bytes([NAME[0] ^ 1]))


class Alone(testbed.TestCase):

    def setUp(self):
        super().setUp()
        self.server = open_ports(self.node(SETTINGS))
        self.server.start()
        self.session(self.server).must("create", path="/" + NAME.decode())

    def test_a_sound_disk(self):
        self.assertIsNone(get(self.server, "/v1/status")["scrub"]["last_pass"])
        self.assertEqual(ask(self.server, "/v1/scrub", body=b"")[0], 401)
        done = scrub(self.server)
        self.assertEqual(done.code, 0, done)
        self.assertIn("has found no damage", done.output)
        self.assertEqual(scrub(self.server, "-o", "json").json[0]["pass_count"], 2)
        for port in ("admin.serverPort", "etcd.clientPort"):
            self.assert_says(ask(self.server, "/metrics", port)[1], r"\nconclave_scrub_interval_seconds 86400\n",
                             r"\nconclave_scrub_damage_total 0\n", r"\nconclave_witness 0\n")

    def test_a_damaged_checkpoint(self):
        flip_a_bit(self.server)
        done = scrub(self.server)
        self.assertEqual((done.code, done.output), (1, ""), done)
        self.assertIn("has found damage", done.errors)
        self.assertIn("\nconclave_scrub_damage_total 1\n", ask(self.server, "/metrics")[1])
        self.assertIn("damage", [each["reason"] for each in get(self.server, "/readyz")["warnings"]])
        await_that(lambda: "ALARM CORRUPT" in ask(self.server, "/health", "etcd.clientPort")[1], "etcd's probe fails")
        self.assertIn("CORRUPT", ask(self.server, "/v3/maintenance/alarm", "etcd.clientPort", b"{}")[1])
        self.assertIn("restore a backup", get(self.server, "/v1/ensemble")["health"]["answer"])
        for path in ("/livez", "/readyz", "/health?serializable=true"):
            self.assertEqual(ask(self.server, path, "etcd.clientPort")[0], 200, path)


class Member(testbed.TestCase):

    def test_a_finding_makes_a_witness_that_says_so(self):
        ensemble = Ensemble(self, SETTINGS)
        disk = FaultyDisk(self.scratch)
        disk.begin("fsync_hangs", "/incoming")      # it stays a witness while it cannot store a snapshot
        for node in ensemble.nodes:
            preload(open_ports(node), disk.environment)
        leader = ensemble.start().leader()
        witness, stopped = ensemble.followers(leader)
        stopped.terminate()
        self.session(leader).must("create", path="/" + NAME.decode())
        flip_a_bit(witness)

        done = scrub(witness)
        self.assertEqual(done.code, 1, done)
        self.assert_says(done.errors, "damage", "its log")
        await_that(lambda: get(leader, "/v1/ensemble")["members"][ensemble.index(witness)]["state"] == "witness", "a witness")
        self.assert_is_witness(witness)
        self.assertEqual(testbed.metrics(leader)["zk_synced_followers"], "0")

        disk.end("fsync_hangs")
        stopped.launch()
        witness.await_log("quarantine: ")
        await_that(lambda: witness.log().count(" serving role=") > 1, "the witness is repaired")
        self.assertEqual(scrub(witness).code, 0)
        await_that(lambda: get(leader, "/v1/ensemble")["health"]["status"] == "ok", "all are in sync")

    def assert_is_witness(self, node):
        why = "the checkpoint of this server is damaged"
        status = get(node, "/v1/status")
        self.assertEqual((status["mode"], status["serving"], status["node_count"]), ("witness", False, None))
        self.assertEqual([each["reason"] for each in get(node, "/readyz")["reasons"]], ["witness"])
        self.assertEqual(ask(node, "/livez")[0], 200)
        for path, code in (("/livez", 200), ("/health?serializable=true", 200), ("/health", 503), ("/readyz", 503)):
            self.assertEqual(ask(node, path, "etcd.clientPort")[0], code, path)
        operator = {"Authorization": "Bearer " + token_file(node).read_text().strip()}
        reads = [("GET", path) for path in ("/v1/znodes/", "/v1/sessions", "/v1/why/session/0x1", "/v1/backup")]
        for method, path in *reads, ("DELETE", "/v1/sessions/0x1"):
            code, text = ask(node, path, headers=operator, method=method)
            self.assertEqual(code, 503, path)
            self.assertIn(why, text)
        for text in (four_letter_word(node, b"srvr"), four_letter_word(node, b"mntr"),
                     shells.run(node, "why", "no-leader").output, scrub(node).errors):
            self.assertIn(why, text)
        self.assertIn("witness: damaged checkpoint", shells.run(node, "status").output)
        self.assertEqual(four_letter_word(node, b"isro"), "null")
        for port in ("admin.serverPort", "etcd.clientPort"):
            text = ask(node, "/metrics", port)[1]
            self.assertIn("\nconclave_witness 1\n", text)
            self.assertNotRegex(text, "znode_count|keys_total")


class OlderServer(unittest.TestCase):

    def test_the_command_names_the_remedy(self):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(b'{"mode": "standalone"}')

        with http.server.HTTPServer((LOOPBACK, 0), Handler) as server:
            threading.Thread(target=server.handle_request, daemon=True).start()
            done = shells.run(f"{LOOPBACK}:{free_port()}", "scrub", "-a", f"{LOOPBACK}:{server.server_port}")
        self.assertEqual(done.code, 1, done)
        self.assertIn("a release without the scrub", done.errors)


@unittest.skipUnless(shutil.which("promtool"), "there is no promtool")
class Alerts(testbed.TestCase):

    def assert_firing(self, alerts, **values):
        """Each metric keeps its value for two hours."""
        monitoring.assert_firing(self, alerts, {f"conclave_{name}": f"{value}+0x120" for name, value in values.items()})

    def test_damage(self):
        self.assert_firing([], scrub_damage_total=0, witness=0)
        self.assert_firing(["ConclaveDamageFound"], scrub_damage_total=1, witness=0)
        self.assert_firing(["ConclaveDamageFound"], scrub_damage_total=0, witness=1)

    def test_an_alarm(self):
        monitoring.assert_firing(self, [], {'conclave_health_finding{reason="slow_disk"}': "1+0x120"})
        monitoring.assert_firing(self, ["ConclaveAlarmRaised"], {'conclave_health_finding{reason="alarm_corrupt"}': "1+0x120"})

    def test_an_overdue_scrub(self):
        self.assert_firing([], scrub_age_seconds=90000, scrub_interval_seconds=86400)
        self.assert_firing([], scrub_age_seconds=900000, scrub_interval_seconds=0)
        self.assert_firing(["ConclaveScrubOverdue"], scrub_age_seconds=180000, scrub_interval_seconds=86400)


if __name__ == "__main__":
    main()
