"""`conclaved doctor` says what is in a data directory and whether a server would start with it, and changes nothing."""

import json
import os
import re
import shutil
import struct
import subprocess
import unittest
from pathlib import Path

import log_files
from doctor_command import BAD_USAGE, DAMAGED, WHOLE, doctor
from harness import testbed
from harness.testbed import main


def octets_of(directory):
    """Every file with its content, its size and when it was changed."""
    found = {}
    for folder, _, names in os.walk(directory):
        for name in names:
            path = os.path.join(folder, name)
            with open(path, "rb") as file:
                found[path] = (file.read(), os.stat(path).st_mtime_ns)
    return found


class DoctorTest(testbed.TestCase):

    def stopped_server(self, stop="terminate"):
        """A server that has written something; a clean stop leaves it in the checkpoint, a killed one in the log."""
        node = self.node().start()
        session = self.session(node)
        for number in range(20):
            session.must("create", path=f"/node-{number}", data=b"%d" % number)
        session.must("create", path="/mine", data=b"", flags=1)
        if stop == "terminate":
            node.terminate()
        else:
            node.kill()
        return node

    def look(self, node, expected):
        """The JSON report; the directory must be what it was, and the exit code the expected one."""
        before = octets_of(node.directory)
        code, text = doctor("--json", node.data_directory)
        self.assertEqual(code, expected, text)
        self.assertEqual(octets_of(node.directory), before)
        report = json.loads(text)
        self.assertEqual(report["usable"], expected == WHOLE)
        return report

    def worst(self, report, level="damage"):
        return " / ".join(each["what"] for each in report["findings"] if each["severity"] == level)

    @staticmethod
    def limit_address_space(node, size):
        node.command = lambda configuration: ["prlimit", f"--as={size}", *testbed.Node.command(node, configuration)]

    def test_the_map_fits_a_limit_on_the_address_space_and_grows(self):
        if testbed.is_instrumented():
            self.skipTest("sanitizers reserve terabytes of address space")
        node = self.node({"checkpointSizeInKb": 4096, "ioThreads": 0})
        self.limit_address_space(node, 1536 << 20)
        session = self.session(node.start())
        for number in range(250):
            session.must("create", path=f"/{number}", data=b"x" * 1_000_000)
        self.assertEqual(node.terminate(), 0)
        self.assertGreater(os.path.getsize(Path(node.own_directory, "checkpoint/data.mdb")), (1536 << 20) // 8)
        self.session(node.start()).must("exists", path="/249")
        node.terminate()

        def examine(size):
            done = subprocess.run(["prlimit", f"--as={size}", testbed.PROGRAM, "doctor", node.data_directory],
                                  capture_output=True, text=True, check=False)
            return done.returncode, done.stdout

        self.assertEqual(examine(1536 << 20)[0], WHOLE)
        code, text = examine(200 << 20)
        self.assertEqual((code, text.splitlines()[-1]), (1, "not verified"))
        self.assertIn("limited to 200 MiB", text)
        self.assertNotRegex(text, "(?m)^damage|backup")
        self.limit_address_space(node, 200 << 20)
        self.assertIn("limited to 200 MiB", node.refuses_to_start())
        self.assertFalse(Path(node.own_directory, "checkpoint/damaged").exists())

    @unittest.skipUnless(os.geteuid() == 0, "only root can become another user")
    def test_a_file_that_it_may_not_read_is_not_damage(self):
        node = self.stopped_server()
        subprocess.run(["chmod", "-R", "a+rX", self.scratch], check=True)
        for path in ("identity", "checkpoint/data.mdb", "log"):
            with self.subTest(path):
                denied = Path(node.own_directory, path)
                denied.chmod(0o700)
                done = subprocess.run(["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", testbed.PROGRAM, "doctor",
                                       node.data_directory], capture_output=True, text=True, check=False)
                denied.chmod(0o755)
                self.assertEqual((done.returncode, done.stdout.splitlines()[-1:]), (1, ["not verified"]), done)
                self.assertIn("as the user of the server", done.stdout)

    def test_a_short_checkpoint_is_examined_without_temporary_files(self):
        node = self.stopped_server()
        os.truncate(os.path.join(node.own_directory, "checkpoint", "data.mdb"), 2 * os.sysconf("SC_PAGESIZE"))
        done = subprocess.run([testbed.PROGRAM, "doctor", node.data_directory], capture_output=True, text=True, check=False,
                              env={"TMPDIR": "/proc"})
        self.assertEqual(done.returncode, 1)
        self.assert_says(done.stdout, r"data.mdb is damaged at offset \d+")

    def test_a_directory_that_was_left_cleanly_is_whole(self):
        node = self.stopped_server()
        report = self.look(node, WHOLE)
        self.assertEqual(report["findings"], [])
        self.assertEqual(report["checkpoint"]["node_count"], 4 + 21)
        self.assertEqual(report["checkpoint"]["session_count"], 1)
        self.assertEqual(report["checkpoint"]["ephemeral_count"], 1)
        self.assertEqual(report["checkpoint"]["zxid"], report["log"]["last_zxid"])
        self.assertEqual(report["log"]["verdict"], "clean")

    def test_the_log_of_a_killed_server_is_ahead_of_its_checkpoint(self):
        report = self.look(self.stopped_server("kill"), WHOLE)
        self.assertGreaterEqual(report["log"]["transaction_count"], 21)
        self.assertGreater(int(report["log"]["last_zxid"], 16), int(report["checkpoint"].get("zxid", "0x0"), 16))

    def test_it_finds_the_directory_by_the_configuration_file_too(self):
        node = self.stopped_server()
        code, text = doctor(os.path.join(node.directory, "zoo.cfg"))
        self.assertEqual(code, WHOLE, text)
        self.assert_says(text, r"25 nodes", r"(?m)^whole$")
        self.assertEqual(doctor(node.own_directory)[0], WHOLE)

    def test_it_prints_the_plan_that_the_start_follows(self):
        node = self.node({"db.autocreate": "false"})
        file = node.write_configuration()
        self.assert_says(doctor(file)[1], "startup plan: refuse: .*db.autocreate=false")
        node.settings["db.autocreate"] = None
        node.write_configuration()
        for action in ("bootstrap", "resume"):
            plan, = (line for line in doctor(file)[1].splitlines() if line.startswith(f"startup plan: {action}: "))
            self.assertIn(plan, node.start().log())
            node.stop()
        self.assertEqual(self.look(node, WHOLE)["startup_plan"]["action"], "resume")

    def test_a_torn_end_is_no_damage(self):
        node = self.stopped_server("kill")
        last = log_files.segments(node)[-1]
        log_files.overwrite(last, log_files.end_of(last), log_files.torn_batch(last))
        report = self.look(node, WHOLE)
        self.assertEqual(report["log"]["verdict"], "torn tail")
        self.assertIn("never synced", self.worst(report, "note"))
        node.start()

    def test_a_damaged_last_write_is_damage(self):
        node = self.stopped_server("kill").start()
        self.session(node).must("create", path="/last", data=b"acknowledged")
        node.kill()
        log_files.damage_newest_write(log_files.segments(node)[-1], b"acknowledged")
        self.assertIn("may have been acknowledged", self.worst(self.look(node, DAMAGED)))

    def test_rot_in_the_log_behind_the_checkpoint_is_damage(self):
        node = self.stopped_server("kill")
        batches = log_files.batches(log_files.segments(node)[-1])
        batch = next(each for each in batches[3:] if each.body_size > 20)  # some have no records
        log_files.flip(batch.path, batch.offset + log_files.BATCH_HEADER_SIZE + 20)
        self.assertIn("damaged", self.worst(self.look(node, DAMAGED)))
        node.refuses_to_start()

    def test_a_row_that_fails_its_checksum_is_damage(self):
        node = self.stopped_server()
        path = os.path.join(node.own_directory, "checkpoint", "data.mdb")
        with open(path, "rb") as file:
            content = file.read()
        at = content.rindex(b"node-7") # in the page of the newest commit
        log_files.flip(path, at + len("node-7") + 20)
        report = self.look(node, DAMAGED)
        self.assertIn("the checkpoint is damaged", self.worst(report))

    def test_a_missing_row_is_damage_and_no_new_store(self):
        for name in b"hash_seed", b"history":
            with self.subTest(name):
                node = self.stopped_server()
                path = Path(node.own_directory, "checkpoint", "data.mdb")
                for found in re.finditer(name, path.read_bytes()):
                    log_files.flip(path, found.end() - 1)
                self.assertIn("do not match their checksum", self.worst(self.look(node, DAMAGED)))
                path.with_name("data.sums").unlink()
                sentence = f"row={name.decode()} problem=the row is missing"
                self.assertIn(sentence, self.worst(self.look(node, DAMAGED)))
                self.assertIn(sentence, node.refuses_to_start())

    def test_a_wrong_key_in_an_upper_page_is_damage(self):
        node = self.node().start()
        session = self.session(node)
        for number in range(200):
            session.must("create", path=f"/node-{number}", data=bytes(100))
        node.terminate()
        path = Path(node.own_directory, "checkpoint", "data.mdb")
        content = bytearray(path.read_bytes())
        for page in range(2 * 4096, len(content), 4096):
            if content[page + 10] == 1:  # LMDB's flag of an upper page
                third_key = page + struct.unpack_from("<H", content, page + 16 + 2 * 3)[0] + 8
                content[third_key + 16] += 1  # the first letter of the name
        path.write_bytes(content)
        self.assertIn("do not match their checksum", self.worst(self.look(node, DAMAGED)))
        path.with_name("data.sums").unlink()
        self.assertIn("a search misses the rows", self.worst(self.look(node, DAMAGED)))

    def test_a_checkpoint_without_its_end_is_damage(self):
        node = self.stopped_server()
        path = os.path.join(node.own_directory, "checkpoint", "data.mdb")
        os.truncate(path, os.path.getsize(path) // 2)
        self.assertIn("checkpoint", self.worst(self.look(node, DAMAGED)))

    def test_pages_full_of_nonsense_end_the_examination_and_not_the_doctor(self):
        if testbed.is_instrumented():
            self.skipTest("the address sanitizer tells, among the report, what the examining process dies of")
        node = self.stopped_server()
        path = os.path.join(node.own_directory, "checkpoint", "data.mdb")
        size = os.path.getsize(path)
        with open(path, "r+b") as file:
            file.seek(8192)
            file.write(b"\xa5" * (size - 8192))
        self.assertIn("checkpoint", self.worst(self.look(node, DAMAGED)))

    def test_parts_that_are_missing_are_missed(self):
        node = self.stopped_server()
        shutil.rmtree(node.log_directory)
        self.assertIn("log is missing", self.worst(self.look(node, DAMAGED)))
        node = self.stopped_server()
        os.remove(os.path.join(node.own_directory, "identity"))
        self.assertIn("identity is missing", self.worst(self.look(node, DAMAGED)))

    def test_the_log_of_another_server_is_foreign(self):
        node, other = self.stopped_server(), self.stopped_server()
        shutil.rmtree(node.log_directory)
        shutil.copytree(other.log_directory, node.log_directory)
        self.assertIn("another", self.worst(self.look(node, DAMAGED)))

    def test_what_a_later_version_wrote_is_named(self):
        node = self.stopped_server()
        log_files.make_newer(log_files.segments(node)[-1], copies=2)
        report = self.look(node, DAMAGED)
        self.assertIn("newer version", self.worst(report))
        self.assertEqual([each["advice"] for each in report["findings"]], ["use that version; nothing here is damaged"])
        node = self.stopped_server()
        log_files.make_newer(os.path.join(node.own_directory, "identity"))
        self.assertIn("later version", self.worst(self.look(node, DAMAGED)))

    def test_a_server_that_runs_is_left_alone(self):
        node = self.node().start()
        self.session(node).must("create", path="/a", data=b"")
        code, text = doctor("--json", node.data_directory)
        report = json.loads(text)
        self.assertTrue(report["in_use"])
        self.assertIsNone(report["checkpoint"])
        self.assertIn("a server works on it now", self.worst(report, "warning"))
        self.assertEqual(code, WHOLE)
        self.assertEqual(doctor(node.data_directory)[1].splitlines()[-1], "not verified")
        self.session(node).must("create", path="/b", data=b"")

    def test_states_that_were_set_aside_are_told(self):
        node = self.stopped_server()
        os.mkdir(os.path.join(node.own_directory, "log.damaged-1"))
        self.assertEqual(self.look(node, WHOLE)["set_aside"], ["log.damaged-1"])

    def test_the_shell_calls_the_server_beside_it(self):
        shell = os.path.join(os.path.dirname(testbed.PROGRAM), "conclave")
        if not os.path.exists(shell):
            self.skipTest("the shell is not built")
        done = subprocess.run([shell, "doctor", self.scratch], capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual((done.returncode, done.stderr), (BAD_USAGE, doctor(self.scratch)[1]))

    def test_what_is_no_data_directory_is_bad_usage(self):
        code, text = doctor(self.scratch)
        self.assertEqual(code, BAD_USAGE)
        self.assert_says(text, "no readable folder")
        self.assertEqual(doctor()[0], BAD_USAGE)


if __name__ == "__main__":
    main()
