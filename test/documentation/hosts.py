"""The machines of the manual's examples: copies of this system, on a network that reaches only them."""

import shutil
import subprocess
import tempfile
from pathlib import Path

from harness.servers import await_that
from harness.system.sandbox import Sandbox

HERE = Path(__file__).resolve().parent

NAMES = "127.0.0.1 localhost\n" + "".join(f"10.0.0.{number} s{number}.example.org\n" for number in range(1, 5))
ENVIRONMENT = "export HOME=/home/operator PATH=/opt/stand-ins:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n"


class Host(Sandbox):
    """Its commands run as in one terminal of root: exported variables stay. The home directory has the packages."""

    def __init__(self, number, scratch, packages, runs):
        """`runs` gets each script with its output."""
        super().__init__(tempfile.mkdtemp(dir=scratch), packages)
        self.number, self.runs = number, runs
        self.file("/home/operator").mkdir(parents=True, exist_ok=True)
        self.file("/run/environment").write_text(ENVIRONMENT)
        self.file("/etc/hosts").write_text(NAMES)
        shutil.copytree(HERE / "stand_ins", self.file("/opt/stand-ins"))
        self.run("ln -s /mnt/*.deb .; rm -rf /var/lib/zookeeper/version-2 /tmp/{zookeeper,backup,restored,new} /var/lib/etcd/*")

    def try_run(self, script):
        code, printed = super().try_run(script)
        self.runs.append((script, printed))
        return code, printed

    def file(self, path):
        """The path under which this process finds a file of the machine."""
        return Path(f"/proc/{self.first_process}/root{self.root}{Path('/home/operator', path)}")

    def command(self, script):
        keep = "export -p >/run/environment.$$; mv /run/environment.$$ /run/environment"
        whole = f"set -e -o pipefail; . /run/environment; cd\n{script}\n[ $? = 0 ]; {keep}"
        return ["env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", *super().command(whole)]

    def join(self, first):
        """The first machine has the bridge."""
        address = f"02:00:00:00:00:{self.number:02}"  # the others remember it when a machine is replaced
        if first is self:
            self.run(f"ip link add eth0 address {address} type bridge")
        else:
            port = f"to{self.first_process}"
            subprocess.run(["ip", "link", "add", port, "netns", first.first_process, "type", "veth", "peer", "name", "eth0",
                            "address", address, "netns", self.first_process], check=True)
            first.run(f"ip link set {port} master eth0 up")
        self.run(f"ip address add 10.0.0.{self.number}/24 dev eth0; ip link set eth0 up")
        self.run(f"ssh --serve 10.0.0.{self.number} >/var/log/ssh.journal 2>&1 &")
        await_that(lambda: ":22 " in self.run("ss --listening --tcp --numeric"), "the machine accepts ssh")

    def fetch(self, source, *paths):
        for path in paths:
            (shutil.copytree if source.file(path).is_dir() else shutil.copy)(source.file(path), self.file(path))
