"""Runs etcdctl against a server."""

import contextlib
import os
import re
import shlex
import signal
import subprocess

from harness.etcd.etcd_servers import ask

TIMEOUT_S = 60


def accept_interrupts():
    """A shell starts its background jobs with SIGINT ignored, and their children inherit that."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)


class Commands:
    """Runs etcdctl on one server, and replaces in its output whatever is that server's own."""

    def __init__(self, server):
        self.server, self.lease = server, "0"
        self.environment = dict(os.environ, ETCDCTL_API="3", ETCDCTL_ENDPOINTS="%s:%d" % server.address)
        shown, member = ask(server, "maintenance/status")["header"], ask(server, "cluster/member/list")["members"][0]
        self.names = {str(server.address[1]): "PORT", member["name"]: "NAME", member.get("peerURLs", ["no peer"])[0]: ""}
        for name in ("cluster_id", "member_id"):
            self.names.update({shown[name]: name.upper(), f"{int(shown[name]):x}": name.upper()})

    def start(self, line, **streams):
        arguments = shlex.split(line.replace("LEASE", self.lease))
        return subprocess.Popen(
            ["etcdctl", *arguments], env=self.environment, text=True, preexec_fn=accept_interrupts,
            cwd=self.server.directory, **streams
        )

    @contextlib.contextmanager
    def running(self, line):
        """A command that runs until it is interrupted."""
        process = self.start(line, stdout=subprocess.PIPE)
        try:
            yield process
            process.send_signal(signal.SIGINT)
            process.wait(TIMEOUT_S)
        finally:
            process.kill()
            process.communicate()

    def run(self, line, text=None):
        pipe = subprocess.PIPE
        with self.start(line, stdin=pipe, stdout=pipe, stderr=pipe) as process:
            output, errors = process.communicate(text, timeout=TIMEOUT_S)
        granted = re.match(r"lease ([0-9a-f]+) granted", output)
        if granted:
            self.lease = granted.group(1)
        errors = [line for line in errors.splitlines() if line.startswith("Error")]
        return self.normalise(output), self.normalise("\n".join(errors)), process.returncode

    def normalise(self, text):
        for own, name in self.names.items():
            text = re.sub(rf"(?<!\w){re.escape(own)}(?!\w)", name, text)
        if self.lease != "0":
            text = text.replace(self.lease, "LEASE").replace(str(int(self.lease, 16)), "LEASE")
        text = re.sub(r'("?(raft_?term|raft_?index|raftAppliedIndex|dbSize|dbSizeInUse)"?\s*:\s*)\d+', r"\1N", text, flags=re.I)
        text = re.sub(r"remaining\(\d+s\)|(?<=took = )[\w.µ]+|(?<=\"took\":\")[\w.µ]+|(?<=\"ttl\":)\d+", "TIME", text)
        text = re.sub(r"(?<=PORT, )\d+$", "HASH", text)
        return re.sub(r"3\.(4\.23|7\.5)", "VERSION", text)
