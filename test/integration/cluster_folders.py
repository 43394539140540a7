"""A folder of `conclaved init`, and its servers."""

import subprocess
from pathlib import Path

from harness import testbed
from harness.servers import dying_with_parent
from harness.testbed import free_port

USAGE, NOT_CONNECTED = 2, 3


class WithFolder(testbed.TestCase):
    def setUp(self):
        super().setUp()
        self.home = Path(self.scratch)
        self.cluster = self.home / "my cluster #1"
        self.profiles = self.home / ".config/conclave/config"
        # The ports are fixed, so each test has addresses of its own.
        unique = free_port()
        self.hosts = [f"127.{unique // 256}.{unique % 256}.{number}" for number in range(1, 5)]

    def attempt(self, program, *words):
        done = subprocess.run([Path(testbed.PROGRAM).with_name(program), *words], cwd=self.home, env={"HOME": self.scratch},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, umask=0, timeout=120, check=False)
        return done.returncode, done.stdout

    def run_program(self, program, *words, expect=0):
        code, printed = self.attempt(program, *words)
        self.assertEqual(code, expect, f"{words}: {printed}")
        return printed

    def init(self, *words, expect=0):
        return self.run_program("conclaved", "init", self.cluster, *words, expect=expect)

    def cert(self, *words, expect=0):
        return self.run_program("conclave", "cert", *words, expect=expect)

    def files(self):
        return {each: each.read_bytes() for each in self.cluster.rglob("*") if each.is_file()}


class WithServers(WithFolder):
    def start(self, hosts):
        for host in hosts:
            file = self.cluster / host / "conclave.cfg"
            file.write_text(file.read_text() + "electionTimeout=10000\npreAllocSize=4096\n")
            with open(self.home / f"{host}.log", "wb") as log:
                server = subprocess.Popen(dying_with_parent([testbed.PROGRAM, file]), cwd="/", stderr=log)
            self.addCleanup(server.wait)
            self.addCleanup(server.kill)

    def await_voters(self, ids):
        self.run_program("conclave", "status", "-voters", ids, "-t", "100000")

    def may(self, credential, *words):
        return self.attempt("conclave", "--tls-certificate", credential, "--connect-timeout", "2000", *words)[0] == 0
