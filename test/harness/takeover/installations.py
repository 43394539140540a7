"""ZooKeeper on machines of its own, started as other projects start it, and moved with the commands of the manual."""

import os
import re
import shlex
import subprocess
from pathlib import Path

from harness import ROOT, servers, testbed
from harness.certificates import Authority
from harness.servers import await_that, dying_with_parent
from harness.system import machines
from harness.takeover.moves import TLS_JARS

MANUAL = ROOT / "docs/migration.md"
NETTY = "org.apache.zookeeper.server.NettyServerCnxnFactory"
SASL_PROVIDER = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
QUORUM_SASL = {f"quorum.auth.{name}": "true" for name in ("enableSasl", "learnerRequireSasl", "serverRequireSasl")}
TIMES = {"tickTime": 2000, "initLimit": 30, "syncLimit": 10}


def documented(beginning):
    """Returns the words of the manual's first command that begins so."""
    found = re.search(rf"^{beginning}\b(?:.*\\\n)*.*", MANUAL.read_text(encoding="utf-8"), re.MULTILINE)
    return shlex.split(found[0].replace("\\\n", ""), comments=True)


def keytool(*words):
    subprocess.run(["keytool", "-J-XX:TieredStopAtLevel=1", "-noprompt", *map(str, words)], check=True, capture_output=True)


def as_jks(stem):
    keytool("-importkeystore", "-srckeystore", stem + ".p12", "-srcstorepass", Authority.password,
            "-destkeystore", stem + ".jks", "-deststoretype", "JKS", "-deststorepass", Authority.password)
    return stem + ".jks"


def trust_jks(authority):
    keytool("-importcert", "-file", authority.certificate, "-keystore", authority.path("trust.jks"), "-storetype", "JKS",
            "-storepass", Authority.password)
    return authority.path("trust.jks")


def stores(prefix, key_store, trust_store):
    return {f"{prefix}keyStore.location": key_store, f"{prefix}keyStore.password": Authority.password,
            f"{prefix}trustStore.location": trust_store, f"{prefix}trustStore.password": Authority.password}


class Host:
    """The machine zkN. Its /etc/conclave and /var/lib/conclave are folders of the test."""

    def __init__(self, test, machine, number):
        self.test, self.machine, self.number, self.name = test, machine, number, f"zk{number}"
        self.directory = Path(test.scratch, self.name)
        self.file, self.data = self.directory / "etc/conclave.cfg", self.directory / "conclave"
        self.directory.mkdir()
        self.address = (machine.address, 2181)
        self.old_id = number
        self.old = self.new = None

    def spawn(self, name, *words):
        with open(self.directory / name, "ab") as log:
            process = subprocess.Popen(self.machine.command(f"--wd={self.directory}", *dying_with_parent(words)),
                                       stdout=log, stderr=log)
        self.test.addCleanup(process.wait)
        self.test.addCleanup(process.kill)
        return process

    def log(self, name):
        return (self.directory / name).read_text(encoding="utf-8", errors="replace")[-4000:]

    def start_zookeeper(self, settings, *flags, arguments=("zoo.cfg",), variables=()):
        settings = {"dataDir": self.directory / "zookeeper", "admin.enableServer": "false", **settings}
        data = self.directory / settings["dataDir"]
        data.mkdir(parents=True)
        if any(key.startswith("server.") for key in settings):
            (data / "myid").write_text(f"{self.old_id}\n")
        (self.directory / "zoo.cfg").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        (self.directory / "log4j.properties").write_text(servers.LOG4J)
        class_path = os.environ.get("ZOOKEEPER_CLASS_PATH", f"{servers.java_class_path(str(self.directory))}:{TLS_JARS}")
        self.old = self.spawn("zookeeper.log", "env", *variables, "java", "-Xmx256m", "-XX:+UseSerialGC",
                              "-XX:TieredStopAtLevel=1", "-Dzookeeper.preAllocSize=64", *flags, "-cp", class_path,
                              "org.apache.zookeeper.server.quorum.QuorumPeerMain", *arguments)
        Path(self.test.scratch, f"pid-zk{self.old_id}").write_text(str(self.old.pid))

    def run(self, *words):
        done = subprocess.run(self.machine.command(*map(str, words)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=240, check=False)
        return done.returncode, done.stdout

    def srvr(self, port):
        return self.run("bash", "-c", f"exec 3<>/dev/tcp/127.0.0.1/{port} && printf srvr >&3 && timeout 5 cat <&3")[1]

    def await_zookeeper(self, port=2181):
        def serves():
            assert self.old.poll() is None, self.log("zookeeper.log")
            return "Mode: " in self.srvr(port)
        await_that(serves, f"ZooKeeper serves on {self.name}", 2 * servers.WAIT_S, 0.2)

    def listeners(self):
        return set(re.findall(r"^\S+ +\d+ +\d+ +(\S+)", self.run("ss", "-Hltn")[1], re.MULTILINE))

    def convert(self, *options, code=0):
        words = documented("conclaved convert")[1:]
        ended, text = self.run(testbed.PROGRAM, *words, self.file, "--data-dir", self.data, *options)
        self.test.assertEqual((ended, self.file.exists()), (code, code == 0), text)
        return text

    def start_conclave(self, user=()):
        self.new = self.spawn("conclave.log", *user, testbed.PROGRAM, self.file)

    def await_ready(self):
        def is_ready():
            assert self.new.poll() is None, self.log("conclave.log")
            return self.run(testbed.PROGRAM, "follow", "--status", self.file)[0] == 0
        try:
            await_that(is_ready, f"{self.name} is ready", poll_s=0.2)
        except AssertionError as problem:
            raise AssertionError(f"{problem}\n{self.log('conclave.log')}\n{self.log('zookeeper.log')}") from None


def make_hosts(test, count=3):
    made = [Host(test, each, number) for number, each in enumerate(machines.make_machines(test, count), 1)]
    for each in made:
        each.machine.names({other.name: other.machine.address for other in made})
    return made


def switch(hosts, *options, code=0):
    """Runs the manual's command on the first host. A signal stands for what ssh and systemd would do."""
    words = documented("conclaved switch zk1:2180")[1:]
    words[words.index("--stop") + 1] = f"kill -9 $(cat {hosts[0].test.scratch}/pid-zk{{id}})"
    words[words.index("--start") + 1] = "false"
    words[1:4] = words[1:1 + len(hosts)] if len(hosts) > 1 else [hosts[0].file]
    ended, text = hosts[0].run(testbed.PROGRAM, *words, *options)
    hosts[0].test.assertEqual(ended, code, text + "".join(each.log("conclave.log") for each in hosts))
    return text
