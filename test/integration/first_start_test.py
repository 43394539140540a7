#!/usr/bin/env python3
"""Empty servers beside a member that has data: first_start_test.py CONCLAVED"""

import shutil
from pathlib import Path

from admin_endpoints import ask
from harness.ensembles import Ensemble, names
from harness.etcd.named_members import READY, MemberCase, as_words
from harness.faults.slow_disks import SlowDisk
from harness.servers import all_vote
from harness.testbed import TestCase, await_that, free_port, main
from listeners import status_of


def is_healthy(member):
    try:
        return status_of(member.url + "/health") == 200
    except OSError:
        return False


class WithFiles(TestCase):
    def servers(self, settings):
        nodes = Ensemble(self, {"admin.enableServer": "true", **settings}).nodes
        for each in nodes:
            each.settings["admin.serverPort"] = each.admin_port = free_port()
        return nodes

    def fill_standalone(self, node):
        """It keeps running without a port for servers; its next start has the server lines."""
        lines = {key: node.settings.pop(key) for key in list(node.settings) if key.startswith("server.")}
        self.session(node.start()).must("create", path="/written", data=b"")
        node.settings.update(lines)

    @staticmethod
    def reasons(node):
        return {each["reason"]: each["detail"] for each in ask(node.admin_port, "/readyz")[1]["reasons"]}

    def assert_ready_and_warns(self, node):
        await_that(lambda: "two ensembles" in str(ask(node.admin_port, "/readyz")[1]["warnings"]), "it warns")
        self.assertEqual(self.reasons(node), {})

    def test_by_default_empty_servers_wait_for_a_silent_member_and_take_its_data(self):
        first, *others = self.servers({"bootstrapNeedsAllMembers": None})
        self.fill_standalone(first)
        for each in others:
            each.launch()
        others[0].await_log("because server 1 does not answer and may have the data")
        await_that(lambda: ask(others[0].admin_port, "/v1/why/no-leader")[1]["leaderless_ms"] > 12_000, "the usual wait ends")
        first.stop()
        first.launch()
        for each in others:
            each.await_serving()
            self.assertIn("written", names(self.session(each), "/"))

    def test_a_later_empty_ensemble_is_not_ready_until_the_original_stops(self):
        first, *others = self.servers({"bootstrapNeedsAllMembers": "false"})
        self.fill_standalone(first)
        for each in others:
            each.launch()
        for each in others:
            each.await_serving()
        first.stop()
        first.start()
        for each in others:
            detail = await_that(lambda: self.reasons(each).get("two_ensembles"), "it finds the other ensemble")
            self.assertRegex(detail, r"server 1 began first \(20.*Z, as a new store\), server [23] later .*#two-ensembles$")
        self.assert_ready_and_warns(first)
        first.stop()
        await_that(lambda: not self.reasons(others[0]), "the remaining side is ready")

    def test_a_member_with_a_new_disk_does_not_join_a_leftover(self):
        leftover, wiped, kept = self.servers({"bootstrapNeedsAllMembers": "false"})
        lines = {key: leftover.settings.pop(key) for key in list(leftover.settings) if key.startswith("server.")}
        leftover.start().stop()
        leftover.settings.update(lines)
        wiped.launch()
        kept.start()
        self.session(kept).must("create", path="/written", data=b"")
        leftover.launch()
        leftover.await_log("empty its data directory")
        kept.stop()
        wiped.stop()
        shutil.rmtree(wiped.own_directory)
        wiped.launch()
        wiped.await_log("peer link up peer=1")
        await_that(lambda: ask(wiped.admin_port, "/v1/why/no-leader")[1].get("leaderless_ms", 0) > 3_000, "it stays alone")
        self.assertTrue(self.reasons(leftover))
        self.assertTrue(self.reasons(wiped))

    def test_a_stray_member_leaves_the_majority_ready(self):
        nodes = self.servers({})
        for each in nodes:
            each.launch()
        await_that(lambda: all_vote(each.log() for each in nodes), "the ensemble survives the loss of a voter")
        stray, *majority = nodes
        stray.stop()
        shutil.rmtree(stray.own_directory)
        self.fill_standalone(stray)
        stray.stop()
        for each in majority:
            each.await_serving()
        stray.start()
        await_that(lambda: "two_ensembles" in self.reasons(stray), "the stray server is not ready")
        for each in majority:
            self.assert_ready_and_warns(each)


class WithFlags(MemberCase):
    def start_alone(self, member):
        """As after a restore without --initial-cluster, it has another cluster id, and dials no other member."""
        del member.flags["initial-cluster"]
        member.start().put(b"key")

    def test_empty_members_wait_beside_one_that_refuses_their_links(self):
        filled, second, third = self.founders()
        self.start_alone(filled)
        filled.stop()
        second.launch().await_log("server not reached")
        filled.start()
        second.await_log("refused by server")
        filled.stop()
        third.launch().await_log("no leader: this member is connected to 1")
        second.await_log("is not known to be empty")
        self.assertNotIn(READY, second.log() + third.log())
        self.assertNotIn("beginning an empty ensemble", third.log())

    def test_a_store_that_no_client_has_used_blocks_no_first_start(self):
        stray, *others = self.founders()
        listed = stray.flags.pop("initial-cluster")
        stray.start().stop()
        stray.flags["initial-cluster"] = listed
        for each in others:
            each.launch().await_log("startup plan")
        stray.launch()
        for each in others:
            each.await_ready()
        stray.await_log("empty its data directory")
        self.assertFalse(is_healthy(stray))
        with self.assertRaisesRegex(AssertionError, "no leader"):
            stray.call("kv/put", key=b"key", value=b"stray")
        self.assertTrue(all(map(is_healthy, others)))
        for each in others:
            each.kill()
        for end in (stray.kill, stray.stop):  # no server dials the stray after these restarts
            end()
            stray.launch().await_log("empty its data directory")
            with self.assertRaisesRegex(AssertionError, "no leader"):
                stray.call("kv/put", key=b"key", value=b"stray")
        stray.stop()
        shutil.rmtree(stray.directory)
        for each in others:
            each.launch()
        stray.start().put(b"key")
        self.assertEqual(others[0].get(b"key"), b"x")

    def test_a_store_with_only_a_role_is_in_use(self):
        used, *others = self.founders()
        listed = used.flags.pop("initial-cluster")
        used.start().call("auth/role/add", name="kept")
        used.stop()
        used.flags["initial-cluster"] = listed
        for each in others:
            each.launch().await_log("startup plan")
        used.start()
        for each in others:
            await_that(lambda each=each: list(Path(each.directory).rglob("met-data")), "the member has met the data")
        self.assertEqual(used.call("auth/role/list")["roles"], ["kept"])

    def test_a_member_with_a_new_disk_has_its_vote_once_it_is_healthy(self):
        wiped, killed, kept = members = self.founders()
        disk = SlowDisk(self.scratch, "all")
        launcher = [*disk.launcher[1:], wiped.program]
        for each in members:
            each.program = disk.launcher[0]
            each.launch([*launcher, *as_words(each.flags)])
        for each in members:
            each.await_ready()
        kept.put(b"key")
        wiped.kill()
        shutil.rmtree(wiped.directory)
        disk.delay_syncs(100)
        wiped.launch([*launcher, *as_words(wiped.flags)]).await_log("startup plan")
        await_that(lambda: is_healthy(wiped), "the member is healthy")
        killed.kill()
        disk.heal()
        wiped.put(b"key", b"later")
        self.assertEqual(kept.get(b"key"), b"later")

    def test_a_member_that_lists_only_itself_waits_while_members_with_data_dial_it(self):
        emptied, *others = self.start_all(self.founders())
        emptied.stop()
        shutil.rmtree(emptied.directory)
        del emptied.flags["initial-cluster"]
        self.assertNotIn(READY, emptied.launch().await_log("no leader: this member").log())
        self.assertEqual(status_of(others[0].url + "/readyz"), 200)
        for each in (emptied, *others):
            each.kill()
        emptied.launch().await_log("startup plan: wait: this server has no data, but it has met a server with data")

    def test_strict_members_with_new_disks_wait_for_the_one_with_the_data(self):
        members = self.start_all(self.founders(flags={"bootstrap-needs-all-members": "true"}))
        for each in members:
            each.kill()
        for each in members[1:]:
            shutil.rmtree(each.directory)
            each.launch()
        for each in members[1:]:
            self.assertNotIn(READY, each.await_log("does not answer and may have the data").log())

    def test_members_beside_a_second_cluster_are_live_but_not_ready(self):
        filled, *others = self.founders()
        self.start_alone(filled)
        number = int(filled.ids()[0])
        filled.stop()
        url = self.start_all(others)[0].url
        for each in (filled.start(), *others):
            each.await_log(f"cluster {number:x} began first")
        self.assertEqual([status_of(url + path) for path in ("/readyz", "/health", "/livez", "/health?serializable=true")],
                         [503, 503, 200, 200])


if __name__ == "__main__":
    main()
