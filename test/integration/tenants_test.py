#!/usr/bin/env python3
"""Tenants look like clusters of their own: tenants_test.py CONCLAVED"""

import base64
import contextlib
import http.client
import json
import os
import shutil
import ssl
import subprocess
import time
import urllib.request
from pathlib import Path

from cluster_folders import USAGE, WithServers
from harness import tenants, testbed
from harness.etcd.key_clients import EVERYTHING, Keys, Refused, keys_of, open_port
from harness.tenants import QUOTA_EXCEEDED
from harness.testbed import NoSession, Session, await_that, four_letter_word
from shared_servers import WithTenants

NO_NODE, RECONFIG_DISABLED = -101, -123
WORDS = "admn conf cons dirs dump envi gtmk hash isro mntr ruok srvr stat wchc wchp wchs".split()


class Isolation(WithTenants):
    def test_a_port_serves_only_while_its_tenant_exists(self):
        self.serve()
        red = self.ports("red")
        self.assertRaises(NoSession, Session, red)
        self.assertRaises(ConnectionError, Keys(red).revision)
        self.assertIn("there is no such tenant", self.first.log())
        self.shell("tenant", "create", "red")
        session, keys = self.fill("red")

        self.assertIn("--yes", self.shell("tenant", "delete", "red", expect=USAGE))
        self.shell("tenant", "delete", "red", "--yes")
        session.await_close()
        self.assertRaises((ConnectionError, Refused), keys.revision)

        self.shell("tenant", "create", "red")
        self.assertRaises(NoSession, Session, red, resume=session)
        session, keys = self.clients("red")
        self.assertEqual((session.call("exists", path="/same")["err"], keys.values(), keys.revision()), (NO_NODE, {}, 1))

    def test_no_output_has_the_mark_or_the_port_of_another_tenant(self):
        audit = Path(self.scratch, "audit.log")
        self.serve(3, **{"audit.enable": "true", "audit.logFile": audit, "slowRequestThresholdMs": 1})
        names = ("default", "red", "blue")
        for name in names[1:]:
            tenants.create(self.nodes, name)
        clients = {name: self.fill(name) for name in names}
        routes = ["/metrics", "/v1/children/", "/v1/znodes/same", "/v1/keys?prefix=", "/v1/key-history?key=same", "/v1/leases",
                  "/v1/key-locks", "/v1/key-watchers", "/v1/locks?details", "/v1/sessions", "/v1/top", "/v1/why/lock/lock",
                  "/v1/why/sessions?closed", "/v1/why/slow", "/v1/why/leases"]
        for name, (session, keys) in clients.items():
            ports = self.ports(name)
            outputs = {word: four_letter_word(ports, word.encode()) for word in WORDS}
            outputs["config"] = session.must("getData", path="/zookeeper/config")["data"].decode()
            outputs["members"] = json.dumps(keys.call("cluster/member/list"))
            url = f"http://127.0.0.1:{ports.settings['etcd.clientPort']}"
            with urllib.request.urlopen(f"{url}/metrics") as answer:
                outputs["etcd metrics"] = answer.read().decode()
            with urllib.request.urlopen(f"{url}/v3/maintenance/snapshot", b"{}") as answer:
                blobs = [base64.b64decode(json.loads(line)["result"].get("blob", "")) for line in answer]
            outputs["snapshot"] = b"".join(blobs).decode("latin-1")
            for route in routes:
                status, outputs[route] = self.ask("GET", f"{route}{'&' if '?' in route else '?'}tenant={name}")
                self.assertEqual(status, 200, outputs[route])
            for own in ("dump", "wchp", "snapshot", "/v1/children/", "/v1/znodes/same", "/v1/top", "/v1/why/lock/lock"):
                self.assertIn(f"mark-of-{name}", outputs[own], own)
            self.assertIn(url, outputs["members"])
            for other in set(names) - {name}:
                for what, text in outputs.items():
                    self.assertNotIn(f"mark-of-{other}", text, f"{what} of {name}")
                their_ports = [self.ports(other, node).settings[key] for node in self.nodes for key in tenants.PORT_KEYS]
                for what in ("admn", "conf", "config", "members"):
                    self.assertNotRegex(outputs[what], rf"[:=]({'|'.join(map(str, their_ports))})\b", f"{what} of {name}")

        await_that(lambda: audit.read_text().count("tenant=red") >= 7, "the audit log names the tenant")
        for line in audit.read_text().splitlines():
            self.assertEqual("mark-of-red" in line and "tenant=red" not in line, False, line)
        self.assertIn("operation=createTenant", audit.read_text())
        for target in ("/v1/znodes/same?tenant=red", "/v1/tenants"):
            self.assertEqual(self.ask("GET", target, is_operator=False)[0], 401)
        for target in ("/v1/backup", "/v1/ensemble", "/v1/watch/same", "/commands/dump"):
            self.assertEqual(self.ask("GET", f"{target}?tenant=red")[0], 403)
        self.assertEqual(self.ask("GET", "/v1/sessions?tenant=green")[0], 404)

    def test_only_an_operator_sees_the_busy_clients_of_a_tenant(self):
        self.serve(3)
        self.shell("tenant", "create", "red")
        session, _ = self.fill("red", self.ensemble.leader())

        def busy_tenants(node, **options):
            for _ in range(50):
                session.must("setData", path="/same")
            told = json.loads(tenants.ask(node.settings, "GET", "/v1/why/slow", **options)[1])
            return {each["tenant"] for each in told["core"]["other_clients"]}
        for node in self.nodes:
            await_that(lambda node=node: "red" in busy_tenants(node), "the tenant's client is named")
            self.assertNotIn("red", busy_tenants(node, is_operator=False))

    def test_secrets_and_the_root_of_a_tenant_hold_only_there(self):
        self.serve(3, reconfigEnabled="true", skipACL="yes")
        for name in ("red", "blue"):
            tenants.create(self.nodes, name)
        leader = self.ensemble.leader()
        (red_session, red), (blue_session, blue) = (self.clients(name, leader) for name in ("red", "blue"))
        self.assertEqual(red_session.session_id, blue_session.session_id)
        self.assertRaises(NoSession, Session, self.ports("blue", leader), resume=red_session)
        for keys in (red, blue):
            keys.call("auth/user/add", name="root", password="secret")
            keys.call("auth/user/grant", user="root", role="root")
            keys.call("auth/enable")
        red.log_in("root", "secret")
        blue.headers = red.headers
        self.assertRaisesRegex(Refused, "invalid auth token", blue.revision)
        keys_of(self, leader).put(b"still", b"open")

        members = [each["ID"] for each in red.call("cluster/member/list")["members"]]
        for path, fields in (("cluster/member/remove", {"ID": members[0]}), ("cluster/member/add", {"peerURLs": ["http://a:1"]}),
                             ("maintenance/transfer-leadership", {"targetID": members[0]})):
            self.assertRaisesRegex(Refused, "permission denied", red.call, path, **fields)
        self.assertEqual(red_session.call("reconfig", leaving="1")["err"], RECONFIG_DISABLED)

    def test_the_shell_never_works_in_another_tenant_than_the_one_it_names(self):
        self.serve()
        tenants.create(self.nodes, "red")
        self.fill("red")
        for words in (["rm", "/same"], ["kv", "del", "same"]):
            self.assertIn("tenant default, not red", self.shell("--tenant", "red", *words, expect=USAGE))
        self.assertIn("mark-of-red", self.shell("--tenant", "red", "get", "/same", at="red"))
        self.assertIn("mark-of-red", self.shell("kv", "get", "same", at="red"))
        self.assertIn("mark-of-red", self.shell("--tenant", "red", "why", "lock", "/lock"))
        self.assertIn("mark-of-red", self.shell("why", "lock", "/lock", at="red"))
        for words in (["create", "Red"], ["create", "default"], ["set", "red"], ["set", "red", "--bytes", "2X"], ["craete", "a"],
                      ["set", "red", "--max-session-timeout", "30"], ["set", "red", "--write-rate", "0"], ["list", "red"]):
            with self.subTest(words):
                self.shell("tenant", *words, expect=USAGE)
        self.assertIn("exists already", self.shell("tenant", "create", "red", expect=1))
        self.shell("tenant", "set", "red", "--bytes", "3M", "--write-rate", "500", "--auto-compaction", "1h")
        self.assertRegex(self.shell("tenant", "list"), r"red .* bytes=3M write-rate=500 auto-compaction=3600s\n")
        self.shell("tenant", "set", "red", "--write-rate", "default")
        self.assertIsNone(tenants.listed(self.first)["red"]["limits"]["write_rate"])


class Limits(WithTenants):
    def test_a_full_tenant_gets_the_usual_errors_and_stops_no_other(self):
        self.serve()
        tenants.create(self.nodes, "red", bytes=100_000)
        tenants.create(self.nodes, "blue")
        session, keys = self.clients("red")
        session.must("create", path="/half", data=b"x" * 50_000)
        with self.assertRaisesRegex(Refused, "space exceeded"):
            for _ in range(6):
                keys.put(b"history", b"x" * 10_000)
        self.assertEqual(session.call("create", path="/more", data=b"x" * 20_000)["err"], QUOTA_EXCEEDED)
        long_acl = [(31, "world", "anyone"), (31, "digest", "u" * 20_000 + ":p")]
        self.assertEqual(session.call("setACL", path="/half", acl=long_acl)["err"], QUOTA_EXCEEDED)
        usage = tenants.listed(self.first)["red"]
        self.assertTrue(90_000 < usage["bytes"] <= 100_000 and usage["has_space_alarm"], usage)
        self.assertIn('conclave_tenant_space_alarm{tenant="red"} 1', self.ask("GET", "/metrics")[1])
        for name in ("default", "blue"):
            self.assertNotIn("alarms", self.fill(name)[1].call("maintenance/alarm"))

        keys.call("kv/compaction", revision=keys.revision(), physical=True)
        keys.call("maintenance/defragment")
        keys.put(b"history", b"x" * 10_000)
        session.must("create", path="/more", data=b"x" * 20_000)
        self.assertEqual(self.check_filled("blue", self.first).values(revision=2), {b"same": b"mark-of-blue"})

    def test_connections_watches_timeouts_and_compaction(self):
        self.serve()
        tenants.create(self.nodes, "red", connections=2, watches=3, max_session_timeout_ms=1000, auto_compaction_ms=200)
        tenants.create(self.nodes, "blue")
        session, keys = self.clients("red")
        self.assertRaises(NoSession, Session, self.ports("red"))
        self.assertEqual([session.call("exists", path=f"/{number}", watch=True)["err"] for number in range(4)],
                         [NO_NODE] * 3 + [QUOTA_EXCEEDED])
        session.must("create", path="/ephemeral", flags=1)
        session.close()
        await_that(lambda: tenants.listed(self.first)["red"]["session_count"] == 0, "the session expires", timeout_s=20)
        revisions = [keys.put(b"key", b"value") for _ in range(3)]

        def is_compacted():
            with contextlib.suppress(Refused):
                return not keys.read(revision=revisions[0])
            return True
        await_that(is_compacted, "the history is compacted")
        self.assertEqual(tenants.listed(self.first)["red"]["refused_connection_count"], 1)
        self.fill("blue")

    def test_writes_without_a_path_or_key_count_too(self):
        self.serve()
        tenants.create(self.nodes, "red", write_rate=20)
        session, keys = self.clients("red")
        for write in (lambda: session.call("setData", path=""), lambda: keys.call("lease/grant", TTL=60)):
            began = time.monotonic()
            for _ in range(15):
                write()
            self.assertGreater(time.monotonic() - began, 0.4)

    def test_the_write_rate_holds_for_both_protocols_and_all_servers_together(self):
        self.serve(3)
        tenants.create(self.nodes, "red", write_rate=50)
        clients = [self.clients("red", node) for node in self.nodes]
        clients[0][0].must("create", path="/node")
        began = time.monotonic()
        for _ in range(20):
            for session, keys in clients:
                session.must("setData", path="/node")
                keys.put(b"key", b"value")
        self.assertGreater(time.monotonic() - began, 1.6)  # 120 writes, less the burst and those in flight
        self.assertGreater(sum(tenants.listed(node)["red"]["delayed_count"] for node in self.nodes), 0)


class Storage(WithTenants):
    def test_tenants_outlive_restarts_a_lost_disk_and_a_restore(self):
        self.serve(3, snapCount=100)
        names = ("default", "red", "blue")
        for name in names[1:]:
            tenants.create(self.nodes, name, connections=77)
        long_paths = [f"/{'n' * size}{end}" for size in (472, 477, 600) for end in "ab"]
        for name in names:
            session, _ = self.fill(name, self.nodes[1])
            for path in long_paths:
                session.must("create", path=path, data=path[-1].encode())
        for _ in range(300):
            session.must("setData", path=long_paths[0], data=b"a")
        sizes = {name: each["bytes"] for name, each in tenants.listed(self.nodes[1]).items()}

        def check(node):
            for name in names:
                self.check_filled(name, node)
                session = self.session(self.ports(name, node))
                self.assertEqual([session.must("getData", path=path)["data"] for path in long_paths], [b"a", b"b"] * 3)
            self.assertEqual(tenants.listed(node)["red"]["limits"]["connections"], 77)

        self.ensemble.kill()
        self.ensemble.start()
        self.first.terminate()
        shutil.rmtree(self.first.own_directory)
        self.ensemble.start()
        for node in self.nodes:
            check(node)
        self.assertEqual({name: each["bytes"] for name, each in tenants.listed(self.first).items()}, sizes)

        backup, restored = os.path.join(self.scratch, "backup"), self.node()
        open_port(restored)
        tenants.open_ports([restored], "red", "blue")
        for words in (["backup", "--admin", f"127.0.0.1:{self.first.settings['admin.serverPort']}", backup],
                      ["restore", backup, restored.settings["dataDir"]]):
            done = subprocess.run([testbed.PROGRAM, *words], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        check(restored.start())

    def test_a_deletion_frees_the_space_also_after_a_crash(self):
        self.serve(snapCount=100)
        for name in ("red", "blue"):
            tenants.create(self.nodes, name)
        self.fill("blue")
        session, keys = self.clients("red")
        for number in range(400):
            session.must("create", path=f"/{number}", data=b"x" * 50_000)
            keys.put(b"%d" % number, b"x" * 50_000)

        def size():
            return Path(self.first.own_directory, "checkpoint/data.mdb").stat().st_size
        await_that(lambda: size() > 30_000_000, "the checkpoint has the data")
        self.assertEqual(self.ask("DELETE", "/v1/tenants/red")[0], 200)
        self.first.kill()
        self.first.start()
        await_that(lambda: size() < 5_000_000, "the file shrinks")
        self.assertEqual(json.loads(self.ask("GET", "/v1/tenants")[1])["deleting_count"], 0)
        self.check_filled("blue", self.first).call("kv/deleterange", **EVERYTHING)


class Certificates(WithServers):
    def get(self, credential, target):
        context = ssl.create_default_context(cafile=self.cluster / "operator/server-ca.crt")
        context.load_cert_chain(credential)
        with contextlib.closing(http.client.HTTPSConnection(self.hosts[0], 2180, context=context)) as connection:
            connection.request("GET", target)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def test_a_certificate_selects_its_tenant_and_ends_with_it(self):
        self.init(self.hosts[0])
        self.start(self.hosts[:1])
        await_that(lambda: self.attempt("conclave", "tenant", "create", "red")[0] == 0, "red is created")
        self.run_program("conclave", "tenant", "create", "blue")
        self.assertIn("tenant create green", self.cert("issue", "app", "--tenant", "green", expect=4))
        self.cert("issue", "app", "--tenant", "red", "--znodes", "/a", expect=USAGE)
        self.cert("issue", "app", "--znodes", "/mine")
        for name in ("red", "blue"):
            self.cert("issue", "app", "--tenant", name)
        self.cert("issue", "root", "--tenant", "blue")
        default, red, blue, blue_root = (self.cluster / f"clients/{each}/client.pem"
                                         for each in ("app", "app@red", "app@blue", "root@blue"))
        for credential, mark in ((red, "mark-of-red"), (blue, "mark-of-blue")):
            self.assertTrue(self.may(credential, "create", "/same", mark) and self.may(credential, "kv", "put", "same", mark))
        for words in (["get", "/same"], ["kv", "get", "same"]):
            self.assertEqual(self.run_program("conclave", "--tenant", "red", *words).strip(), "mark-of-red")
            self.run_program("conclave", *words, expect=4)
        self.assertIn("not locked", self.run_program("conclave", "--tls-certificate", red, "why", "lock", "/same"))

        self.assertIn("mark-of-red", self.get(red, "/v1/znodes/same")[1])
        self.assertNotIn("blue", self.get(red, "/metrics")[1])
        for target in ("/v1/tenants", "/v1/backup", "/v1/status", "/v1/znodes/same?tenant=red", "/v1/znodes/?tenant=default"):
            self.assertEqual(self.get(blue_root, target)[0], 403, target)
        # A server's certificate is not from the clients' CA, and so counts as none.
        self.assertEqual([self.get(self.cluster / self.hosts[0] / "server.pem", each)[0] for each in ("/livez", "/v1/top")],
                         [200, 401])
        self.assertFalse(self.may(blue_root, "tenant", "set", "blue", "--bytes", "9G"))

        self.cert("revoke", "app", "--tenant", "blue")
        await_that(lambda: not self.may(blue, "get", "/same"), "the certificate is refused")
        self.assertTrue(self.may(red, "get", "/same") and self.may(default, "set", "/mine", "1"))
        self.run_program("conclave", "tenant", "delete", "red", "--yes")
        self.run_program("conclave", "tenant", "create", "red")
        self.assertFalse(self.may(red, "ls", "/"))


if __name__ == "__main__":
    testbed.main()
