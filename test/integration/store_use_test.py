#!/usr/bin/env python3
"""Finding what fills the store, freeing it, and undoing changes of keys: store_use_test.py CONCLAVED"""

import shells
from cluster_folders import USAGE
from harness import tenants, testbed
from harness.etcd.key_clients import Refused
from shared_servers import WithTenants


class Sizes(WithTenants):
    def test_history_belongs_to_its_prefix_and_the_advice_frees_it(self):
        self.serve(**{"etcd.quotaBackendBytes": 2_000_000})
        _, keys = self.clients("default")
        keys.put(b"/teams/blue/data", b"x" * 100_000)
        with self.assertRaisesRegex(Refused, "space exceeded"):
            for _ in range(20):
                keys.put(b"/teams/red/status", b"x" * 200_000)
                keys.put(b"/teams/red/status", b"ok")
        told = shells.run(self.first, "du", options=["-o", "json"]).json[0]["keys"]
        sizes = {each["name"]["value"]: each for each in told["largest"]}
        self.assertEqual(list(sizes), ["/teams/", "/teams/red/status", "/teams/blue/data"])
        self.assertLess(sizes["/teams/red/status"]["live_bytes"], 200)
        self.assertGreater(sizes["/teams/red/status"]["history_bytes"], 1_600_000)
        self.assertEqual(told["total"]["live_bytes"] + told["total"]["history_bytes"], told["quota_used_bytes"])
        self.assertIn("kv compact", self.shell("kv", "put", "a", "b", expect=1))
        self.assertRegex(self.shell("why", "full"),
                         r"NOSPACE.*\n.* is history, mostly in /teams/red/status\. conclave kv compact")
        for _ in range(2):
            self.shell("kv", "compact")
        keys.put(b"/teams/red/status", b"x" * 1_000_000)

    def test_the_largest_subtrees_are_found_among_many(self):
        self.serve()
        tenants.create(self.nodes, "red", bytes=3_000_000)
        session, _ = self.clients("red")
        for path in ("/many", "/z", "/z/big"):
            session.must("create", path=path)
        for first in range(0, 12_000, 500):
            session.must("multi", ops=[("create", {"path": f"/many/{each}"}) for each in range(first, first + 500)])
        for number in range(3):
            session.must("create", path=f"/z/big/{number}", data=b"x" * 500_000)
        self.assertRegex(self.shell("du", "-d", "2", "-n", "3", at="red"), r"1\.4M .* /z\n.* 4 +/z/big\n.* 12001 +/many\n")
        self.assertIn("is znodes, mostly in /z/big.", self.shell("why", "full", at="red"))
        self.assertNotIn("/z", self.shell("du").replace("/zookeeper", ""))
        self.shell("du", "/missing", expect=1)
        self.shell("du", "relative", expect=USAGE)

    def test_protected_names_stay_hidden(self):
        self.serve()
        session, _ = self.clients("default")
        session.must("create", path="/secret", acl=[(4, "world", "anyone")])
        session.must("create", path="/secret/name")
        self.assertNotIn("/secret/name", self.ask("GET", "/v1/sizes?path=/&depth=3", is_operator=False)[1])
        self.assertEqual(self.ask("GET", "/v1/sizes?path=/secret/name", is_operator=False)[0], 403)
        self.assertIn("/secret/name", self.ask("GET", "/v1/sizes?path=/&depth=3")[1])

    def test_every_quota_has_metrics(self):
        self.serve()
        tenants.create(self.nodes, "red")
        for name, path, limit in (("default", "/teams/red", "2"), ("default", "/teams/blue", "500"), ("red", "/app", "7")):
            self.shell("create", "-p", path + "/child", at=name)
            self.shell("setquota", "-N", limit, path, at=name)
        page = self.ask("GET", "/metrics")[1]
        for line in ('quota_count_limit_per_namespace{key="teams"} 502', 'conclave_quota_znodes{path="/teams/red"} 2',
                     'conclave_quota_fullest_ratio{tenant="default"} 1', 'conclave_quota_fullest_ratio{tenant="red"} 0.28'):
            self.assertIn(line, page)
        self.assertNotIn('path="/app"', page)
        self.assertIn('conclave_quota_znodes_limit{path="/app"} 7', self.ask("GET", "/metrics?tenant=red")[1])
        self.assertIn("/teams/red has 2 of the 2 znodes", self.shell("why", "full"))


class Undo(WithTenants):
    def setUp(self):
        super().setUp()
        self.serve()
        _, self.keys = self.clients("default")
        self.before = {b"/p/%03d" % number: b"old" * number for number in range(250)}
        for key, value in self.before.items():
            self.keys.put(key, value)
        self.words = ["kv", "undo", "--prefix", "/p/", "--to-revision"]

    def test_earlier_values_return_as_new_revisions(self):
        alive = self.keys.call("lease/grant", TTL=600)["ID"]
        self.keys.put(b"/p/released", b"1", lease=alive)
        good = str(self.keys.put(b"/p/alive", b"1", lease=alive))
        self.keys.call("kv/deleterange", key=b"/p/001", range_end=b"/p/a")
        self.keys.call("kv/deleterange", key=b"/p/released")
        self.keys.put(b"/p/alive", b"2", lease=alive)
        for key, options in ((b"/p/000", {}), (b"/p/new", {}), (b"/other", {}), (b"/p/lock", {"lease": alive})):
            ruined = self.keys.put(key, b"new", **options)

        plan = self.shell(*self.words, good, expect=USAGE)
        for line in ("revert /p/000\n", "restore /p/249\n", "delete /p/new\n", "skip /p/released", "skip /p/lock", "--yes"):
            self.assertIn(line, plan)
        self.shell(*self.words, good, "--dry-run")
        self.assertEqual(self.keys.revision(), ruined)
        self.assertIn("252 of 252", self.shell(*self.words, good, "--yes"))
        self.assertEqual(self.keys.values(), {**self.before, b"/p/alive": b"1", b"/p/lock": b"new", b"/other": b"new"})
        self.assertEqual((self.keys.read()[b"/p/alive"].lease, self.keys.values(revision=ruined)[b"/p/new"]),
                         (int(alive), b"new"))
        self.assertIn("nothing to undo", self.shell(*self.words, good, "--yes"))
        self.shell("kv", "compact")
        self.assertIn("compacted", self.shell(*self.words, good, "--yes", expect=1))

    def test_a_change_after_the_plan_stays(self):
        good = str(self.keys.revision())
        self.keys.call("kv/deleterange", key=b"/p/", range_end=b"/p0")
        terminal = shells.Terminal(self.scratch, self.first)
        self.addCleanup(terminal.end)
        terminal.enter(" ".join([*self.words, good]))
        terminal.await_screen(lambda lines: "Type yes to confirm" in "".join(lines), "Type yes to confirm")
        self.keys.put(b"/p/123", b"meanwhile")
        terminal.enter("yes")
        terminal.await_screen(lambda lines: "249 of 250" in "".join(lines), "249 of 250")
        self.assertEqual(self.keys.values(), {**self.before, b"/p/123": b"meanwhile"})


if __name__ == "__main__":
    testbed.main()
