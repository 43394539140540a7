#!/usr/bin/env python3
"""The admin endpoints of an ensemble: admin_ensemble_test.py CONCLAVED

Answers that need several servers: why there is no leader, whose disk is slow, what only a leader can do.
"""

import os
import re
import shutil
import unittest
import urllib.request

import shells
from admin_endpoints import ask
from event_streams import Stream
from harness import tenants, testbed
from harness.ensembles import Ensemble, pause, resume
from harness.faults.faulty_disks import FaultyDisk
from harness.faults.slow_disks import SlowDisk
from harness.testbed import LOOPBACK, TestCase, await_that, four_letter_word, free_port

TOKEN = "token-of-sixteen-and-more"
OPERATOR = {"Authorization": "Bearer " + TOKEN}


class WithEnsemble(TestCase):

    def setUp(self):
        super().setUp()
        token = os.path.join(self.scratch, "token")
        with open(token, "w", encoding="ascii") as file:
            file.write(TOKEN + "\n")
        self.ensemble = Ensemble(self, {"admin.enableServer": "true", "admin.tokenFile": token, "reconfigEnabled": "true"})
        for node in self.ensemble.nodes:
            node.settings["admin.serverPort"] = node.admin_port = free_port()
        self.ensemble.start()

    def id_of(self, node):
        return self.ensemble.nodes.index(node) + 1

    def restart_with_slow_disks(self):
        self.ensemble.kill()
        disks = {node: SlowDisk(self.scratch, self.id_of(node)) for node in self.ensemble.nodes}
        for node, disk in disks.items():
            node.command = lambda file, slow=disk.launcher, plain=node.command: slow + plain(file)
        self.ensemble.start()
        return disks

    def state_of(self, node, asked):
        members = ask(asked.admin_port, "/v1/ensemble")[1]["members"]
        return next(each["state"] for each in members if each["server_id"] == self.id_of(node))


class Watches(WithEnsemble):

    def stream(self, node, headers=None):
        made = Stream(node.admin_port, "/v1/watch/app?recursive", headers)
        self.addCleanup(made.close)
        return made

    def await_stream(self, node, headers=None):
        """With 503 there is no leader to open a session."""
        def served():
            made = self.stream(node, headers)
            return made if made.response.status != 503 else made.close()
        made = await_that(served, "streams are served")
        self.assertEqual(made.response.status, 200)
        return made

    def test_a_browser_is_not_sent_away_for_good(self):
        left, *others = self.ensemble.nodes
        for node in others:
            node.kill()
        await_that(lambda: self.stream(left).response.status == 503, "it has noticed")
        stream = self.stream(left, {"Accept": "text/event-stream"})
        self.assertEqual((stream.response.status, stream.next()[0]), (200, "end"))
        self.assertEqual(stream.response.read(), b"")

    def test_a_reader_goes_on_at_another_server(self):
        self.session(self.ensemble.leader()).must("create", path="/app")
        told, here, stream = [], self.ensemble.leader(), None
        for number in range(6):
            stream = self.await_stream(here, {"Last-Event-ID": stream.last_id} if stream else None)
            if number == 0:
                self.assertEqual(stream.next()[0], "ready")
            # What one server tells, another may not have applied yet.
            writer = self.session(self.ensemble.leader())
            for name in "abc":
                writer.must("create", path=f"/app/{number}{name}")
            while not told or told[-1] != f"/app/{number}b":
                event, data = stream.next()
                if event != "ready":
                    self.assertEqual(event, "created")
                    told.append(data["path"])
            stream.close()
            if number == 2:
                here.kill()
            here = next(node for node in self.ensemble.nodes if node is not here and node.process.poll() is None)
        self.assertEqual(told, [f"/app/{number}{name}" for number in range(6) for name in "abc"][:-1])


class WhyNoLeader(WithEnsemble):

    def test_who_cannot_be_reached_is_named(self):
        leader = self.ensemble.leader()
        left = self.ensemble.followers()[0]
        status, known = ask(left.admin_port, "/v1/why/no-leader")
        self.assertEqual((status, known["leader_id"]), (200, self.id_of(leader)))
        self.assertGreaterEqual(len(known["elections"]), 1)
        for node in self.ensemble.nodes:
            if node is not left:
                node.kill()
        def without_leader():
            _, told = ask(left.admin_port, "/v1/why/no-leader")
            return told if told["leader_id"] is None and not told["reaches_quorum"] else None
        known = await_that(without_leader, "it says that there is no leader")
        self.assertIn("does not reach a quorum", known["reasons"][0])
        others = {self.id_of(node) for node in self.ensemble.nodes if node is not left}
        await_that(lambda: {number for number in others for reason in ask(left.admin_port, "/v1/why/no-leader")[1]["reasons"]
                            if f"server {number} " in reason and "cannot be reached" in reason} == others,
                   "both others are named")
        for node in self.ensemble.nodes:
            if node is not left:
                node.launch()

        def with_leader_again():
            _, told = ask(left.admin_port, "/v1/why/no-leader")
            return told if told["leader_id"] is not None and len(told["elections"]) >= 2 else None
        known = await_that(with_leader_again, "there is a leader again, and a second election to tell of")
        self.assertGreater(known["elections"][0]["took_ms"], 0)

    def test_whose_disk_is_new_is_named(self):
        leader = self.ensemble.leader()
        emptied, left = self.ensemble.followers(leader)
        self.session(left).must("create", path="/written", data=b"")
        emptied.kill()
        leader.kill()
        shutil.rmtree(emptied.own_directory)
        emptied.launch()
        emptied.await_log("listening for clients")

        def is_told(node, *parts):
            reasons = ask(node.admin_port, "/v1/why/no-leader")[1]["reasons"]
            return any(all(part in each for part in parts) for each in reasons)
        await_that(lambda: is_told(emptied, "this server has no data, but others have"), "the emptied server says so")
        await_that(lambda: is_told(left, f"server {self.id_of(emptied)} ", "its disk is new"), "the other names it")
        leader.launch()
        await_that(lambda: ask(left.admin_port, "/v1/why/no-leader")[1]["reasons"] == [], "there is a leader again")


class WhoseDisk(WithEnsemble):

    def test_every_server_tells_of_all(self):
        self.session(self.ensemble.leader()).must("create", path="/a")
        def told_by_all(node):
            """The first report of a server may be older than its first sync."""
            told = ask(node.admin_port, "/v1/why/disk")[1]
            return told if sum(each["sync_count"] > 0 for each in told["servers"]) == 3 else None
        for node in self.ensemble.nodes:
            known = await_that(lambda node=node: told_by_all(node), "all three have told of a sync")
            self.assertEqual([each["server_id"] for each in known["servers"]], [1, 2, 3])
            self.assertIn("the slowest disk is that of server", known["answer"])
            for each in known["servers"]:
                self.assertLessEqual(each["p50_ms"], each["max_ms"])


class WholeEnsemble(WithEnsemble):

    def setUp(self):
        super().setUp()
        for node in self.ensemble.nodes:
            await_that(lambda node=node: self.has_reports(node), "all others have reported")

    @staticmethod
    def has_reports(node):
        members = ask(node.admin_port, "/v1/ensemble")[1]["members"]
        return all(each["is_self"] or each["console_url"] for each in members)

    @staticmethod
    def health(node):
        return ask(node.admin_port, "/v1/ensemble")[1]["health"]

    def test_every_server_knows_that_one_is_down(self):
        nodes = self.ensemble.nodes
        good = {"status": "ok", "answer": "all 3 servers are in sync, one failure is survived", "failures_survived": 1}
        for node in nodes:
            await_that(lambda node=node: self.health(node) == good, "all is well")
            self.assertEqual(ask(node.admin_port, "/readyz")[1]["warnings"], [])
        lost = self.ensemble.followers()[0]
        lost.kill()
        sentence = f"server {self.id_of(lost)} is down, no further failure is survived"
        for node in nodes:
            if node is not lost:
                degraded = {"status": "degraded", "answer": sentence, "failures_survived": 0}
                await_that(lambda node=node, expected=degraded: self.health(node) == expected, "it is named")
                status, ready = ask(node.admin_port, "/readyz")
                self.assertEqual((status, ready["warnings"]), (200, [{"reason": "degraded", "detail": sentence}]))
                member = ask(node.admin_port, "/v1/ensemble")[1]["members"][self.id_of(lost) - 1]
                self.assertEqual((member["state"], member["console_url"]), ("down", f"http://127.0.0.1:{lost.admin_port}"))
                self.assertLess(member["last_contact_ms"], testbed.WAIT_S * 1000)

    def test_every_server_names_a_disk_that_hangs(self):
        sick, disk = self.ensemble.followers()[0], FaultyDisk(self.scratch)
        sick.terminate()
        sick.environment = disk.environment
        sick.start()
        others = [node for node in self.ensemble.nodes if node is not sick]
        session = self.session(others[0])
        disk.begin("fsync_hangs", "/log/")
        self.addCleanup(disk.end, "fsync_hangs")
        session.must("create", path="/without-one-disk")
        sentence = f"the log disk of server {self.id_of(sick)} does not respond"
        for node in others:
            await_that(lambda node=node: sentence in self.health(node)["answer"], "it is named")
            self.assertEqual(self.health(node)["failures_survived"], 0)
            self.assertIn(sentence, ask(node.admin_port, "/v1/why/disk")[1]["answer"])
            self.assertEqual(ask(node.admin_port, "/readyz")[0], 200)
            self.assertEqual(ask(node.admin_port, "/v1/leadership", "POST", {"server_id": self.id_of(sick)}, OPERATOR)[0], 409)
        await_that(lambda: "disk_stalled" in str(ask(sick.admin_port, "/readyz")[1]["reasons"]), "it is not ready")
        self.assert_says(shells.run(sick, "status").errors, sentence, "1 of . servers are not serving")
        disk.end("fsync_hangs")
        await_that(lambda: self.health(sick)["status"] == "ok", "it has recovered")

    def test_every_server_knows_where_clients_are(self):
        here, there = self.ensemble.followers()
        session = self.session(there)
        target = f"/v1/sessions/{session.session_id:#x}"
        address = f"127.0.0.1:{session.socket.getsockname()[1]}"
        await_that(lambda: ask(here.admin_port, target)[1].get("address") == address, "its address is known")
        known = ask(here.admin_port, target)[1]
        self.assertEqual((known["server_id"], known["expires_in_ms"], known["connection"]), (self.id_of(there), None, None))
        for node in (there, self.ensemble.leader()):
            await_that(lambda node=node: ask(node.admin_port, target)[1]["address"] == address, "its address is known")
            known = ask(node.admin_port, target)[1]
            self.assertEqual(known["server_id"], self.id_of(there))
            self.assertGreater(known["expires_in_ms"], 0)
            self.assertLessEqual(known["expires_in_ms"], known["timeout_ms"])
        for text, count in ((address, 1), (f"{session.session_id:#x}", 1), ("10.255.255.255", 0)):
            self.assertEqual(len(ask(here.admin_port, "/v1/sessions?match=" + text)[1]["sessions"]), count, text)

    def test_a_follower_without_the_client_names_its_server_and_invents_no_silence(self):
        here, there = self.ensemble.followers()
        session = self.session(there, timeout_ms=6000)
        target, why = (f"/v1/{route}/{session.session_id:#x}" for route in ("sessions", "why/session"))
        address = await_that(lambda: session.must("exists", path="/") and ask(here.admin_port, target)[1].get("address"),
                             "its address is known")
        await_that(lambda: all(ask(each.admin_port, why)[0] == 200 for each in (here, there)), "it has ended")
        told = ask(here.admin_port, why)[1]
        self.assertEqual((told["silent_ms"], told["address"]), (None, address))
        self.assertRegex(told["answer"], f"at least 6000 ms.* last seen at server {self.id_of(there)}")
        self.assertIsNotNone(ask(there.admin_port, why)[1]["silent_ms"])

    def test_the_metrics_of_the_leader_have_pending_syncs_and_the_subtrees_of_a_chroot(self):
        leader = self.ensemble.leader()
        self.session(leader).call("exists", path="/chroot/app/node")
        with urllib.request.urlopen(f"http://{LOOPBACK}:{leader.admin_port}/metrics") as metrics:
            text = metrics.read().decode()
        self.assertEqual(re.findall(r'conclave_top_prefix_requests{prefix="(.*)"} 1', text), ["/chroot", "/chroot/app"])
        self.assertIn("\npending_syncs 0", text)

    def test_connected_followers_state_their_present_role(self):
        leader = self.ensemble.leader()

        def reported_roles():
            members = ask(leader.admin_port, "/v1/why/no-leader")[1]["members"]
            return [each["says"]["role"] for each in members if not each["is_self"]]
        await_that(lambda: reported_roles() == ["following", "following"], "both follow")


class Stages(WithEnsemble):

    def test_a_follower_and_a_leader_count_the_stages_of_their_writes(self):
        for node in (self.ensemble.leader(), self.ensemble.followers()[0]):
            session = self.session(node)
            for number in range(20):
                session.must("create", path=f"/n{self.id_of(node)}-{number}")
            latency = ask(node.admin_port, "/v1/status")[1]["latency"]
            for stage in ("decode", "queue", "prepare", "log", "replicate", "apply", "reply", "commit"):
                self.assertGreaterEqual(latency[stage]["count"], 20, stage)
            self.assertGreater(latency["replicate"]["sum_ms"] + latency["log"]["sum_ms"], 0)


class EndingSessions(WithEnsemble):

    @staticmethod
    def end(asked, session, query=""):
        return ask(asked.admin_port, f"/v1/sessions/{session.session_id:#x}{query}", "DELETE", headers=OPERATOR)[0]

    def test_each_server_ends_a_session(self):
        follower = self.ensemble.followers()[0]
        for asked in self.ensemble.nodes:
            session = self.session(follower)
            self.assertEqual(self.end(asked, session), 204)
            session.await_close()
            self.assertEqual(self.end(asked, session), 404)

    def test_a_session_is_ended_before_a_slow_server_has_applied_its_opening(self):
        disks = self.restart_with_slow_disks()
        leader = self.ensemble.leader()
        home, other = self.ensemble.followers(leader)
        for case, slow, asked in ("passed on", leader, home), ("leader", leader, leader), ("follower", other, other):
            with self.subTest(case):
                disks[slow].delay_syncs(300)
                session = self.session(home)
                self.assertEqual(self.end(asked, session), 204)
                session.await_close()
            disks[slow].heal()

    def test_a_session_of_a_new_tenant_is_ended_at_a_slow_server(self):
        for node in self.ensemble.nodes:
            node.settings.update({f"tenant.red.{key}": free_port() for key in tenants.PORT_KEYS})
        disks = self.restart_with_slow_disks()
        leader = self.ensemble.leader()
        slow = self.ensemble.followers(leader)[0]
        disks[slow].delay_syncs(300)
        await_that(lambda: ask(leader.admin_port, "/v1/tenants/red", "POST", {}, OPERATOR)[0] == 201, "the tenant exists")
        session = self.session(tenants.Ports(leader.settings, "red"))
        self.assertEqual(self.end(slow, session, "?tenant=red"), 204)
        session.await_close()
        self.assertEqual(self.end(slow, session, "?tenant=blue"), 404)

    def test_a_server_without_a_leader_does_not_deny_a_session_that_it_has_missed(self):
        leader = self.ensemble.leader()
        late, other = self.ensemble.followers(leader)
        self.session(late).must("create", path="/data")
        late.stop()
        session = self.session(leader)
        leader.kill()
        other.kill()
        late.launch()
        await_that(lambda: four_letter_word(late, b"ruok"), "it has started")
        status, answer = ask(late.admin_port, f"/v1/sessions/{session.session_id:#x}", "DELETE", headers=OPERATOR)
        self.assertEqual(status, 503)
        self.assertIn("could not catch up", answer["detail"])

    def test_the_request_waits_for_a_handover_that_fails(self):
        self.ensemble.kill()
        for node in self.ensemble.nodes:
            node.settings["electionTimeout"] = 3000     # the handover lasts that long, and the request waits seven seconds
        self.ensemble.start()
        leader = self.ensemble.leader()
        chosen = self.ensemble.followers(leader)[0]
        await_that(lambda: self.state_of(chosen, leader) == "in_sync", "it is known to follow")
        session = self.session(leader)
        pause(chosen)
        self.addCleanup(resume, chosen)
        self.assertEqual(ask(leader.admin_port, "/v1/leadership", "POST", {"server_id": self.id_of(chosen)}, OPERATOR)[0], 202)
        self.assertEqual(self.end(leader, session), 204)
        session.await_close()


class TenantLoads(WithEnsemble):

    def test_a_slow_server_describes_a_new_tenant(self):
        disks = self.restart_with_slow_disks()
        leader = self.ensemble.leader()
        slow = self.ensemble.followers(leader)[0]
        disks[slow].delay_syncs(300)
        await_that(lambda: ask(leader.admin_port, "/v1/tenants/red", "POST", {}, OPERATOR)[0] == 201, "the tenant exists")
        for name, status in ("red", 200), ("blue", 404):
            self.assertEqual(ask(slow.admin_port, f"/v1/tenant-loads/{name}", headers=OPERATOR)[0], status)


class Leaders(WithEnsemble):

    def test_leadership_is_handed_over(self):
        self.check_hand_over(self.ensemble.leader())

    def test_a_follower_passes_a_hand_over_on(self):
        self.check_hand_over(self.ensemble.followers()[1])

    def test_no_hand_over_begins_to_a_voter_that_is_connected_but_silent(self):
        leader = self.ensemble.leader()
        silent, follower = self.ensemble.followers(leader)
        pause(silent)
        self.addCleanup(resume, silent)
        for asked in (leader, follower):
            await_that(lambda: self.state_of(silent, asked) == "down", "its silence is noticed")
            status, answer = ask(asked.admin_port, "/v1/leadership", "POST", {"server_id": self.id_of(silent)}, OPERATOR)[:2]
            self.assertEqual(status, 409)
            self.assertIn('its state is "down"', str(answer))

    def check_hand_over(self, asked):
        leader, follower = self.ensemble.leader(), self.ensemble.followers()[0]
        body = {"server_id": self.id_of(follower)}
        self.assertEqual(ask(leader.admin_port, "/v1/leadership", "POST", body)[0], 401)
        for unfit, reason in ((77, "is not a voter"), (self.id_of(leader), "is the leader already")):
            status, answer = ask(asked.admin_port, "/v1/leadership", "POST", {"server_id": unfit}, OPERATOR)[:2]
            self.assertEqual(status, 409)
            self.assertIn(reason, str(answer))
        for no_id in ("x", 2**63 + self.id_of(follower)):
            self.assertEqual(ask(leader.admin_port, "/v1/leadership", "POST", {"server_id": no_id}, OPERATOR)[0], 400)
        session = self.session(follower)
        await_that(lambda: self.state_of(follower, asked) == "in_sync", "it is known to follow")
        self.assertEqual(ask(asked.admin_port, "/v1/leadership", "POST", body, OPERATOR)[0], 202)

        def is_handed_over():
            """The leader gives up after a second if the other one is not ready."""
            now = ask(leader.admin_port, "/v1/ensemble")[1]["leader_id"]
            if now == self.id_of(leader):
                ask(asked.admin_port, "/v1/leadership", "POST", body, OPERATOR)
            return now == self.id_of(follower)
        await_that(is_handed_over, "it leads")
        session.must("create", path="/still-connected")

    def test_members_are_changed(self):
        leader = self.ensemble.leader()
        self.assertEqual(ask(leader.admin_port, "/v1/reconfiguration", "POST", {"leaving": "3"})[0], 401)
        self.assertEqual(ask(leader.admin_port, "/v1/reconfiguration", "POST", {"left": "3"}, OPERATOR)[0], 400)
        gone = self.id_of(self.ensemble.followers()[0])
        status, told = ask(leader.admin_port, "/v1/reconfiguration", "POST", {"leaving": str(gone)}, OPERATOR)
        self.assertEqual(status, 200, told)
        self.assertNotIn(f"server.{gone}=", told["members"])
        members = ask(leader.admin_port, "/v1/ensemble")[1]["members"]
        self.assertEqual(len(members), 2)
        status, told = ask(leader.admin_port, "/v1/reconfiguration", "POST", {"leaving": "1", "version": "0x1"}, OPERATOR)
        self.assertEqual(status, 412, told)


if __name__ == "__main__":
    unittest.TestCase.maxDiff = None
    testbed.main()
