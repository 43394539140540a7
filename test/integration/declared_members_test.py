#!/usr/bin/env python3
"""Running servers follow the server lines of their files: declared_members_test.py CONCLAVED"""

import contextlib
import fcntl
import re
import shutil
import signal
import subprocess
from http.client import HTTPConnection
from pathlib import Path

from harness import testbed
from harness.certificates import Authority
from harness.ensembles import Ensemble, Writer, names
from harness.metrics_ports import PUBLIC_PORT
from harness.testbed import LOOPBACK, WAIT_S, await_that, four_letter_word, free_port
from quorum_tls import secured


def get(node, path):
    """The status and the body from the port for metrics."""
    connection = HTTPConnection(LOOPBACK, node.settings["metricsProvider.httpPort"], timeout=WAIT_S)
    with contextlib.suppress(OSError), contextlib.closing(connection):
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    return 0, ""


def shell_status(nodes, *options):
    """The exit code and all output of `conclave status`."""
    servers = ",".join(node.connect_string for node in nodes)
    done = subprocess.run([Path(testbed.PROGRAM).with_name("conclave"), "-s", servers, "status", *options],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return done.returncode, done.stdout


def await_voters(nodes, voters, timeout_s=WAIT_S):
    return shell_status(nodes, "-voters", voters, "-t", str(int(timeout_s * 1000)))


class DeclaredMembersTest(testbed.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = Ensemble(self, {"declaredMembers": "true", **PUBLIC_PORT}, count=5)
        self.at = dict(enumerate(self.ensemble.nodes, 1))
        self.lines = {number: self.at[1].settings[f"server.{number}"] for number in self.at}
        for node in self.ensemble.nodes:
            node.settings["metricsProvider.httpPort"] = free_port()

    def declare(self, *listed, on=None):
        for number in on or self.at:
            self.at[number].settings.update({f"server.{each}": self.lines[each] if each in listed else None for each in self.at})
            self.at[number].write_configuration()

    def await_report(self, number, text):
        try:
            await_that(lambda: f"Members: {text}\n" in (four_letter_word(self.at[number], b"admn") or ""), text)
        except AssertionError as failure:
            self.fail(f"{failure}\n{four_letter_word(self.at[number], b'admn')}{self.ensemble.last_words()}")

    def voters(self, number):
        session = self.session(self.at[number])
        session.must("sync", path="/")
        text = session.must("getData", path="/zookeeper/config")["data"]
        return tuple(map(int, re.findall(rb"server\.(\d)=.*participant", text)))

    def scale(self, *listed):
        """Declares the servers, starts them, and kills the others as soon as that is safe."""
        self.declare(*listed)
        for number in listed:
            if not self.at[number].is_running():
                self.at[number].launch()
        for number in listed:
            self.await_report(number, f"declared {len(listed)}, voters {len(listed)}")
            await_that(lambda: get(self.at[number], "/readyz")[0] == 200, f"server {number} is ready")
        await_that(lambda: self.voters(listed[0]) == listed, f"the voters are {listed}")
        for number in self.at.keys() - listed:
            self.at[number].kill()

    def test_one_connection_writes_through_all_sizes_with_certificates_that_have_only_names(self):
        authority = Authority(f"{self.scratch}/keys")
        keys = secured(authority, authority.issue("servers", alternative_names="DNS:localhost"))
        for number, node in self.at.items():
            node.settings.update(keys)
            self.lines[number] = self.lines[number].replace(LOOPBACK, "localhost")
        self.scale(1)
        session = self.session(self.at[1])
        session.must("create", path="/written")
        writer = Writer(session)
        self.addCleanup(writer.stop)
        for count in (3, 5, 3, 5, 1):
            self.scale(*range(1, count + 1))
            writer.await_more(10)
            self.assertLessEqual(set(writer.acknowledged), names(self.session(self.at[count]), "/written"))
        self.assertIsNone(writer.failure)

    def test_voters_that_were_stopped_first_are_removed_and_a_failure_is_survived(self):
        self.scale(1, 2, 3, 4, 5)
        self.at[4].kill()
        self.at[5].kill()
        self.scale(1, 2, 3)
        self.at[3].kill()
        self.session(self.at[1]).must("create", path="/survived")

    def test_the_shell_and_the_metrics_name_the_awaited_servers(self):
        self.scale(1, 2, 3)
        self.declare(1, 4, 5)
        sentence = "declared 3, voters 3: waiting for servers 4, 5 to connect"
        self.await_report(1, sentence)
        shell = Path(testbed.PROGRAM).with_name("conclave")
        self.assertIn(sentence, subprocess.check_output([shell, "-s", self.at[1].connect_string, "status"], text=True))
        self.assertIn(sentence, get(self.at[1], "/readyz")[1])
        self.assert_says(get(self.at[1], "/metrics")[1], "conclave_declared_voters 3", "conclave_voters 3",
                         "conclave_undeclared_voters 2", 'conclave_declared_members_waiting{awaits="connection"} 1')
        self.assertEqual(self.voters(1), (1, 2, 3))

    def test_the_old_voters_may_stop_as_soon_as_the_status_has_no_obstacle(self):
        self.scale(1, 2, 3)
        self.declare(1, 4, 5, on=[4, 5])
        self.at[4].launch()
        self.at[5].launch()
        self.declare(1, 4, 5, on=[1, 2, 3])
        await_that(lambda: shell_status([self.at[1]])[1].endswith("declared 3, voters 3\n"), "the change ends")
        self.at[2].kill()
        self.at[3].kill()
        self.assertEqual(self.voters(1), (1, 4, 5))

    def test_each_report_shows_a_file_that_has_just_been_written(self):
        self.scale(1)
        node = self.at[1]
        for report, text in ((lambda: four_letter_word(node, b"admn"), "voters 1: waiting for"),
                             (lambda: get(node, "/readyz")[1], "voters 1: waiting for"),
                             (lambda: get(node, "/metrics")[1], "conclave_undeclared_voters 1")):
            self.declare(2, on=[1])
            self.assertIn(text, report())
            self.scale(1)

    def test_a_file_that_blocks_its_reader_is_reported_and_stops_nothing(self):
        self.scale(1)
        self.addCleanup(signal.signal, signal.SIGIO, signal.signal(signal.SIGIO, signal.SIG_IGN))
        with open(self.at[1].write_configuration(), "r+b") as file:
            def takes_lease():
                """A lease blocks `open` in other processes. It is refused while the server has the file open."""
                with contextlib.suppress(BlockingIOError):
                    return fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK) == 0
            await_that(takes_lease, "the test holds a lease on the file")
            self.assertIn("waiting for server 1 to read its file", four_letter_word(self.at[1], b"admn"))
            self.assertEqual(get(self.at[1], "/readyz")[0], 200)
            self.session(self.at[1]).must("create", path="/served")
        self.await_report(1, "declared 1, voters 1")

    def test_the_shell_waits_for_named_voters_whose_files_arrive_late(self):
        self.scale(1, 2, 3)
        self.declare(1, 4, 5, on=[4, 5])
        self.at[4].launch()
        self.at[5].launch()
        code, text = await_voters([self.at[1]], "1,4,5", 0.3)
        self.assertEqual(code, 1)
        self.assert_says(text, "timed out waiting for the voters 1,4,5", ": voters 1,2,3")
        self.declare(1, 4, 5, on=[2])
        self.await_report(1, "declared 3, voters 3: waiting for servers 1 and 2 to have the same lines")
        self.assertEqual(await_voters([self.at[1]], "1,2,3", 0)[0], 1)
        self.declare(1, 4, 5, on=[1, 3])
        for asked in ([self.at[2]], self.ensemble.nodes):
            self.assertEqual(await_voters(asked, "5,4,1"), (0, "voters 1,4,5\n"))
        self.at[2].kill()
        self.at[3].kill()
        self.session(self.at[5]).must("create", path="/survived")
        self.assertEqual(await_voters(self.ensemble.nodes, "1,4,5")[0], 0)

    def test_the_shell_waits_for_the_vote_of_a_replaced_disk_without_declared_members(self):
        ensemble = Ensemble(self).start()
        leader = ensemble.leader()
        asked, replaced = ensemble.followers(leader)
        self.assertEqual(await_voters([asked], "1,2,3")[0], 0)
        replaced.kill()
        await_that(lambda: "to connect" in await_voters([asked], "1,2,3", 0)[1], "the voter is missed")
        shutil.rmtree(replaced.own_directory)
        replaced.launch()
        self.assertEqual(await_voters([asked], "1,2,3")[0], 0)
        leader.kill()
        await_that(lambda: any("Mode: leader" in (four_letter_word(each, b"srvr") or "") for each in (asked, replaced)),
                   "the other two elect a leader")

    def test_the_shell_does_not_take_a_second_ensemble_for_the_new_voters(self):
        self.scale(1)
        self.declare(2, on=[2])
        self.assertEqual(await_voters([self.at[2].start()], "2")[0], 0)
        self.assertEqual(await_voters([self.at[2], self.at[1]], "2", 0)[0], 1)

    def test_the_wait_for_voters_fails_on_wrong_arguments_and_without_an_ensemble(self):
        node = self.node()
        for options in (*(("-voters", each) for each in ("", "1,,2", "1,1", "s1")), ("-t", "5"), ("-voters", "1", "-t", "1s")):
            self.assertEqual(shell_status([node], *options)[0], 2, options)
        self.assertEqual(await_voters([node], "1", 0)[0], 3)
        code, text = await_voters([node.start()], "1", 0)
        self.assertEqual(code, 1)
        self.assertIn("reports no voters", text)

    def test_voters_that_were_stopped_too_early_can_start_without_their_lines(self):
        self.scale(1, 2, 3)
        self.session(self.at[1]).must("create", path="/kept")
        self.ensemble.kill()
        self.declare(1)
        self.at[1].launch()
        self.await_report(1, "declared 1, voters 3: waiting for a leader; voters that are not declared must run to be removed")
        self.at[2].settings["clientPort"] = None
        self.at[2].launch()
        await_that(lambda: "it can be stopped" in get(self.at[2], "/readyz")[1], "server 2 is removed")
        self.assertNotRegex(self.at[2].log(), r":2181\b")
        self.scale(1)
        self.assertIn("kept", names(self.session(self.at[1]), "/"))

    def test_a_server_is_not_ready_before_it_votes(self):
        self.scale(1)
        self.declare(1, 2, on=[2])
        self.at[2].launch()
        self.at[2].await_log("server 2 gets no data, because server 1 does not know it as a member")
        status, text = get(self.at[2], "/readyz")
        self.assertEqual(status, 503)
        self.assertIn("this server has no vote yet", text)
        self.declare(1, 2, on=[1])
        await_that(lambda: get(self.at[2], "/readyz")[0] == 200, "the new server is ready")
        self.assertIn("voters=2", self.at[2].log())

    def test_an_unusable_file_changes_nothing_until_it_is_corrected(self):
        self.scale(1)
        node = self.at[1]
        file = Path(node.write_configuration())
        sound = file.read_text()
        for text, reason in ((sound + "server.2=nonsense\n", "server.2"), ("", "dataDir is required"),
                             (re.sub(r"server\.1=.*", "", sound), "there is no server line"),
                             (sound.replace(self.lines[1], self.lines[2]), "another address"),
                             (sound + f"sever.2={self.lines[2]}\n", "unknown key"),
                             (sound + "reconfigEnabled=true\n", "contradicts declaredMembers"), (None, "is missing")):
            file.unlink() if text is None else file.write_text(text)
            await_that(lambda: re.search(f"stay as they are: .*{reason}", node.log()), reason)
            self.await_report(1, "declared 1, voters 1: waiting for a usable file on server 1; see its log")
        self.scale(1, 2)

    def test_servers_that_have_not_begun_begin_with_a_corrected_list(self):
        self.declare(1, 2, 3)
        self.at[1].launch()
        self.await_report(1, "declared 3, voters 3: waiting for a leader")
        self.scale(1, 2)

    def test_a_server_with_foreign_data_stays_outside_and_the_members_stay_ready(self):
        self.scale(3)
        self.at[3].kill()
        self.scale(1, 2)
        self.declare(1, 2, 3)
        self.await_report(1, "declared 3, voters 2: waiting for server 3 to connect")
        self.at[3].launch()
        await_that(lambda: "two_ensembles" in get(self.at[3], "/readyz")[1], "the foreign server is not ready")
        self.at[1].await_log("belongs to cluster")
        self.assertEqual((get(self.at[1], "/readyz")[0], self.voters(1)), (200, (1, 2)))
        self.at[3].kill()
        shutil.rmtree(self.at[3].own_directory)
        self.scale(1, 2, 3)

    def test_servers_that_have_met_data_bootstrap_no_empty_store_under_any_list(self):
        self.scale(1, 2, 3)
        self.ensemble.kill()
        shutil.rmtree(self.at[1].own_directory)
        self.at[1].launch()
        self.at[3].launch()
        mark = Path(self.at[1].own_directory, "met-data")
        await_that(mark.exists, "server 1 has met the survivor")
        self.at[3].kill()
        self.declare(1)
        self.at[1].await_log("does not bootstrap an empty store because it has met a server with data")
        self.at[1].kill()
        self.declare(1, 4, 5)
        for number in (1, 4, 5):
            self.at[number].launch()
        self.at[5].await_log("because server 1 has met a server with data")
        self.assertEqual([get(self.at[number], "/readyz")[0] for number in (1, 4, 5)], [503] * 3)
        self.at[1].kill()
        mark.unlink()
        self.scale(1, 4, 5)

    def test_replacements_that_have_bootstrapped_yield_to_the_original_servers(self):
        self.scale(1, 2)
        self.session(self.at[1]).must("create", path="/kept")
        self.declare(3, 4, 5, on=(3, 4, 5))
        for number in (3, 4, 5):
            self.at[number].launch()
        for number in (3, 4, 5):
            self.at[number].await_serving()
        self.session(self.at[3]).must("create", path="/by-accident")
        self.declare(3, 4, 5)
        for number in (3, 4, 5):
            await_that(lambda: "two_ensembles" in get(self.at[number], "/readyz")[1], f"server {number} finds the original")
            self.assertEqual(get(self.at[number], "/readyz")[0], 503)
        self.assertEqual([get(self.at[number], "/readyz")[0] for number in (1, 2)], [200, 200])

    def test_a_standalone_server_grows_with_its_data(self):
        self.at[1].settings["declaredMembers"] = None
        self.declare()
        self.session(self.at[1].start()).must("create", path="/kept")
        self.at[1].terminate()
        self.at[1].settings["declaredMembers"] = "true"
        self.scale(1, 2, 3)
        self.assertIn("kept", names(self.session(self.at[3]), "/"))

    def test_a_dynamic_file_is_followed_and_never_written(self):
        file = Path(self.scratch, "members")
        self.declare()
        for number in (1, 2):
            file.write_text("".join(f"server.{each}={self.lines[each]}\n" for each in range(1, number + 1)))
            self.at[number].settings["dynamicConfigFile"] = file
            self.at[number].start()
            self.await_report(1, f"declared {number}, voters {number}")
        self.at[1].terminate()
        self.assertEqual(list(file.parent.glob("members*")), [file])

    def test_only_a_public_port_has_the_probes_and_needs_no_token(self):
        for is_public, statuses in ((None, [401, 404, 404, 404]), ("true", [200, 200, 200, 404])):
            node = self.node({**PUBLIC_PORT, "metricsProvider.public": is_public, "metricsProvider.httpPort": free_port(),
                              "admin.requireAuthorization": "true"}).start()
            self.assertEqual([get(node, path)[0] for path in ("/metrics", "/livez", "/readyz", "/v1/ensemble")], statuses)


if __name__ == "__main__":
    testbed.main()
