"""The state that cp, mv, export and import keep, and their refusals: shell_copies_test.py CONCLAVED"""

import json
import os
import unittest

import shells
from harness import servers, testbed
from harness.ensembles import Ensemble
from harness.testbed import await_that
from harness.zookeeper.trees import tree_of

SEQUENTIAL, NO_NODE = 2, -101
USAGE, CONFLICT, NOT_PERMITTED = 2, 5, 6


def filed(path, data="x", permissions="cdrwa", **members):
    return {"path": path, "mode": "persistent", "acl": [{"scheme": "world", "id": "anyone", "permissions": permissions}],
            "data": {"encoding": "utf-8", "value": data}, **members}


class CopyCase(testbed.TestCase):
    def serve(self, settings=None):
        self.server = self.node({"extendedTypesEnabled": "true", **(settings or {})}).start()
        self.client = self.session(self.server)

    def must(self, *words, server=None):
        done = shells.run(server or self.server, *words)
        self.assertEqual(done.code, 0, done)
        return done.output

    def refusal(self, *words, code=None):
        before = tree_of(self.client)
        done = shells.run(self.server, *words)
        self.assertEqual(done.code, code or done.code or "not 0", done)
        self.assertEqual(tree_of(self.client), before)
        return done.errors

    def file_of(self, *nodes):
        name = os.path.join(self.scratch, "subtree.json")
        with open(name, "w", encoding="utf-8") as file:
            json.dump({"format": "conclave-subtree", "version": 1, "root": "/", "nodes": nodes}, file)
        return name

    def next_number(self, parent):
        return int(self.client.must("create", path=f"{parent}/n-", flags=SEQUENTIAL)["path"][-10:])

    def make_queue(self, path):
        """Its next number is 5, although its last child has the number 2."""
        self.client.must("create", path=path)
        for number in [self.next_number(path) for _ in range(5)]:
            if number != 2:
                self.client.must("delete", path=f"{path}/n-{number:010}")


class Kept(CopyCase):
    def copy_in_every_way(self, source):
        """Returns the roots of the copies. The source is gone afterwards."""
        file = os.path.join(self.scratch, "exported.json")
        self.must("cp", "-r", source, "/copied")
        self.must("export", source, file)
        self.must("import", "/imported", file)
        self.must("mv", source, "/moved")
        return "/copied", "/imported", "/moved"

    def test_counters_also_after_a_restart(self):
        self.serve()
        self.make_queue("/queue")
        copies = self.copy_in_every_way("/queue")
        for stop, expected in (self.server.kill, 5), (self.server.stop, 6):
            stop()
            self.client = self.session(self.server.start())
            self.assertEqual([self.next_number(each) for each in copies], [expected] * 3)

    def test_a_container_and_a_ttl_znode_are_deleted_once_they_are_empty(self):
        self.serve({"znode.container.checkIntervalMs": 50})
        self.client.must("create", path="/app")
        self.client.must("multi", ops=[("createContainer", {"path": "/app/container"}),
                                       ("createTTL", {"path": "/app/ttl", "ttl": 1}),
                                       *(("create", {"path": f"/app/{name}/child"}) for name in ("container", "ttl"))])
        for root in self.copy_in_every_way("/app"):
            for name in "container", "ttl":
                self.client.must("delete", path=f"{root}/{name}/child")
            await_that(lambda: not self.client.must("getChildren", path=root)["children"], f"{root} is empty")

    def test_a_follower_copies_and_every_server_has_the_counter(self):
        ensemble = Ensemble(self).start()
        self.server = ensemble.followers()[0]
        self.client = self.session(self.server)
        self.make_queue("/queue")
        copies = self.copy_in_every_way("/queue")
        ensemble.leader().kill()
        self.client = self.session(ensemble.leader())
        self.assertEqual([self.next_number(each) for each in copies], [5] * 3)

    def test_a_chroot_is_a_znode_like_any_other(self):
        self.serve()
        self.make_queue("/queue")
        self.client.must("create", path="/other")
        file = os.path.join(self.scratch, "exported.json")
        self.must("export", "/", file, server=f"{self.server.connect_string}/queue")
        self.must("import", "/", file, server=f"{self.server.connect_string}/other")
        self.assertEqual(self.next_number("/other"), 5)

    def test_a_file_without_counters_gets_them_above_its_children(self):
        self.serve()
        self.must("import", "/queue", self.file_of(filed(""), filed("n-0000000041"), filed("plain")))
        self.assertEqual(self.next_number("/queue"), 42)

    def test_a_restore_never_lowers_a_counter(self):
        self.serve()
        self.make_queue("/queue")
        self.must("import", "-r", "/queue", self.file_of(filed("", next_sequence=1)))
        self.assertEqual(self.next_number("/queue"), 5)

    def test_a_restore_gives_an_existing_znode_its_mode(self):
        self.serve({"znode.container.checkIntervalMs": 50})
        self.make_queue("/queue")
        self.must("import", "-r", "/queue", self.file_of(filed("", mode="container", next_sequence=5)))
        await_that(lambda: self.client.call("exists", path="/queue")["err"] == NO_NODE, "the container is deleted")


class Refused(CopyCase):
    """Each refusal concerns the last of many znodes, and must still leave the tree as it was."""

    def restore(self, *last, code=None):
        self.must("import", "/app", self.file_of(filed(""), filed("surplus")))
        nodes = filed(""), *(filed(f"n{number}") for number in range(1200)), *last
        return self.refusal("import", "-r", "/app", self.file_of(*nodes), code=code)

    def test_a_znode_above_the_size_limit(self):
        self.serve({"jute.maxbuffer": 10_000})
        self.assert_says(self.restore(filed("z", "x" * 10_000)), "/app/z: ", "jute.maxbuffer=10000", "Nothing was written")

    def test_a_ttl_that_the_server_does_not_support(self):
        self.serve({"extendedTypesEnabled": "false"})
        self.assertIn("extendedTypesEnabled", self.restore(filed("z", mode="ttl", ttl_ms=1000)))

    def test_a_parent_whose_acl_forbids_its_children(self):
        self.serve()
        self.assertIn("/app/z/child", self.restore(filed("z", permissions="r"), filed("z/child"), code=NOT_PERMITTED))

    def test_a_new_acl_of_an_existing_parent_decides_about_its_children(self):
        self.serve()
        self.must("import", "/app", self.file_of(filed("", permissions="rwa")))
        for address, is_allowed in ("10.0.0.1", False), ("127.0.0.0/8", True):
            acl = [{"scheme": "ip", "id": address, "permissions": "c"}, {"scheme": "world", "id": "anyone", "permissions": "rwa"}]
            words = "import", "-f", "/app", self.file_of(filed("", acl=acl), filed("child"))
            self.assertIn("2 nodes" if is_allowed else "Nothing was written",
                          self.must(*words) if is_allowed else self.refusal(*words, code=NOT_PERMITTED))

    def test_an_acl_that_the_server_rejects(self):
        self.serve()
        self.assertIn("/app/z", self.restore(filed("z", acl=[{"scheme": "unknown", "id": "a", "permissions": "r"}])))

    def test_a_file_without_znodes_replaces_nothing(self):
        self.serve()
        self.make_queue("/queue")
        self.assertIn("has no znodes", self.refusal("import", "-r", "/queue", self.file_of()))

    def test_a_quota(self):
        self.serve({"enforceQuota": "true"})
        self.must("import", "/app", self.file_of(filed(""), filed("surplus")))
        self.must("setquota", "-N", "1000", "/app")
        nodes = [filed(""), *(filed(f"n{number}") for number in range(1000))]
        self.assertIn("quota", self.refusal("import", "-r", "/app", self.file_of(*nodes)))
        self.assertIn("1000 nodes to /app, 1 deleted", self.must("import", "-r", "/app", self.file_of(*nodes[:-1])))

    def test_a_source_that_cannot_be_deleted(self):
        self.serve()
        self.must("import", "/app", self.file_of(filed(""), *(filed(f"n{number}") for number in range(1200)),
                                                 filed("z", permissions="cr"), filed("z/child")))
        for words in ("mv", "/app", "/moved"), ("rm", "-r", "/app"), ("deleteall", "/app"):
            self.assertIn("/app/z/child", self.refusal(*words, code=NOT_PERMITTED))

    def test_the_znodes_of_the_servers(self):
        self.serve()
        self.make_queue("/queue")
        self.must("setquota", "-n", "10", "/queue")
        for path in "/", "/zookeeper", "/zookeeper/quota":
            for words in ("deleteall", path), ("rm", "-r", path), ("mv", path, "/moved"):
                self.refusal(*words, code=USAGE)
        self.assert_says(self.must("listquota", "/queue"), r"nodes +2 +10")


@unittest.skipUnless(servers.is_zookeeper_installed(), "the real ZooKeeper is not installed")
class AtZooKeeper(CopyCase):
    def test_what_cannot_be_faithful_is_refused_and_the_rest_works(self):
        self.server = self.enterContext(servers.make_server("zookeeper", self.scratch))
        self.client = self.session(self.server)
        self.make_queue("/queue")
        file = os.path.join(self.scratch, "exported.json")
        for words in ("cp", "-r", "/queue", "/copy"), ("export", "/queue", file):
            self.assert_says(self.refusal(*words), "containers or have a TTL", "-plain")
        self.assertIn("cannot move", self.refusal("mv", "/queue", "/moved"))
        self.must("export", "-plain", "/queue", file)
        self.assert_says(self.refusal("import", "/copy", file), "must get the number 5", "-plain")
        self.must("import", "-plain", "/imported", file)
        self.must("diff", "-acl", "/queue", "/imported")
        self.assertIn("jute.maxbuffer", self.refusal("import", "/copy", self.file_of(filed(""), filed("z", "x" * (1 << 20)))))

        self.must("import", "/plain", self.file_of(filed(""), filed("a", permissions="r")))
        for source in "/plain", "/queue":
            self.must("cp", "-r", "-plain", source, f"{source}-copy")
            self.must("diff", "-acl", source, f"{source}-copy")

        self.serve()
        self.must("import", "/queue", file)
        self.assertEqual(self.next_number("/queue"), 5)


if __name__ == "__main__":
    testbed.main()
