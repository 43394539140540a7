#!/usr/bin/python3
"""Commands write into a pipe what they wrote in the releases: released_output_test.py CONCLAVED

released_output.txt has each command after `$ `, then its standard output, and its exit code unless that is 0. Scripts depend
on these lines: add new ones, but change none. `…` stands for a word that differs from run to run, and any number of spaces
may stand for several.
"""

import os
import re
import subprocess
from pathlib import Path

import harness
import shells

TRANSCRIPT = Path(__file__).with_name("released_output.txt")
# Their output is help for people, or comes from servers that this test does not have.
NOT_RECORDED = {"help", "completion", "mirror", "import-zookeeper"}


def records():
    """Each command with the text that follows it."""
    blocks = TRANSCRIPT.read_text(encoding="utf-8").split("\n$ ")[1:]
    return [(block + "\n").partition("\n")[::2] for block in map(str.rstrip, blocks)]


def pattern_of(expected):
    parts = re.split("(…| {2,})", expected)
    return "".join(r"\S+" if part == "…" else " {2,}" if part.startswith("  ") else re.escape(part) for part in parts)


def differences(test, program, replacements=None):
    """Runs the transcript with the server and the shell in the folder of `program`. Returns the commands that print
    something else, each with its output, what was recorded, and its standard error."""
    server = test.node({"admin.enableServer": "true", "admin.serverPort": harness.free_port(),
                        "etcd.clientPort": harness.free_port()})
    server.binary = program
    environment = dict(os.environ, TZ="UTC", CONCLAVE_SERVERS=server.start().connect_string,
                       HOME=server.directory, PATH=os.path.dirname(program) + os.pathsep + os.environ["PATH"])
    found = []
    for command, expected in records():
        line = (replacements or {}).get(command, command)
        done = subprocess.run(["bash", "-o", "pipefail", "-c", line], stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, check=False, cwd=server.directory, env=environment, timeout=harness.WAIT_S)
        printed = done.stdout + (f"[exit code {done.returncode}]\n" if done.returncode else "")
        if not re.fullmatch(pattern_of(expected), printed):
            found.append((command, printed, expected, done.stderr))
    return found


class ReleasedOutput(harness.TestCase):
    def test_each_command_prints_what_it_printed(self):
        for command, printed, expected, errors in differences(self, harness.PROGRAM):
            with self.subTest(command):
                self.assertEqual(printed, expected, errors)

    def test_each_command_of_the_shell_is_recorded(self):
        names = {row["command"] for row in shells.run("127.0.0.1:1", "help", options=("-o", "json")).json[0]}
        recorded = set(re.findall(r"(?:conclave (?:-o json )?|'|\\n)([\w-]+)", "\n".join(each for each, _ in records())))
        self.assertEqual(names - recorded, NOT_RECORDED)


if __name__ == "__main__":
    harness.main()
