"""Starts and stops the two servers that the interop tests talk to: the real ZooKeeper, and conclaved.

Both read the same zoo.cfg. Each server has its own directory and a free port of 127.0.0.1, is watched by nothing but
its own process object, and dies with the thread that started it (so start servers on the main thread).
"""

import os
import random
import re
import shutil
import socket
import subprocess
import sysconfig
import tempfile
import time

from harness.system.maven_jars import install_jars
from harness.zookeeper.wire import Connection

# Before each fork, gRPC would wait for its threads to be idle, at times without end. Our children only start a program.
os.environ["GRPC_ENABLE_FORK_SUPPORT"] = "0"

IS_IN_TENANT = "CONCLAVE_TEST_TENANT" in os.environ  # see tenants.py
LOOPBACK = "127.0.0.1"
START_TIMEOUT_S = 60.0
STOP_TIMEOUT_S = 15.0
SANITIZER_REPORT = re.compile(r"(?:(?:ERROR|WARNING): \w+Sanitizer: |\S+: runtime error: ).{,12000}", re.DOTALL)
WAIT_S = 60.0       # for anything that healthy servers do at once, on a machine that is busy with other tests
POLL_S = 0.01
# The `connection_retry` of a KazooClient that must outlive an outage. By default, kazoo doubles its wait after each attempt,
# so it can sleep past its session timeout after the servers are back. Each client builds its own KazooRetry from these values.
KAZOO_RETRY = {"max_tries": -1, "delay": 0.05, "max_delay": 0.5}

LOGGING_JARS = ("/usr/share/java/slf4j-log4j12.jar", "/usr/share/java/log4j-1.2.jar")
ZK_SCRIPTS = "/usr/share/zookeeper/bin"
CURRENT_CURATOR = "5.9.0"
CURRENT_ZOOKEEPER = "3.9.6"
ZOOKEEPER_ARTIFACTS = [
    f"org.apache.zookeeper:zookeeper:{CURRENT_ZOOKEEPER}",
    "commons-cli:commons-cli:1.5.0",
    "io.dropwizard.metrics:metrics-core:4.1.12.1",
    "org.xerial.snappy:snappy-java:1.1.10.5",
]
LOG4J = """log4j.rootLogger=WARN, console
log4j.appender.console=org.apache.log4j.ConsoleAppender
log4j.appender.console.layout=org.apache.log4j.PatternLayout
log4j.appender.console.layout.ConversionPattern=%d{ISO8601} %p %c{1} %m%n
"""

# ZooKeeper honours these only as Java properties of exactly this name.
PLAIN_PROPERTIES = (
    "java.security.auth.login.config",
    "java.security.krb5.conf",
    "jute.maxbuffer",
    "readonlymode.enabled",
    "znode.container.checkIntervalMs",
    "znode.container.maxPerMinute",
    "znode.container.maxNeverUsedIntervalMs",
)


# Names that only one process at a time can have: no test takes a port whose server does not listen yet, or is down.
CLAIMS = []


def free_port():
    return free_ports(1)[0]


def free_ports(count):
    """All different, and none that an outgoing connection may be given before the server listens."""
    lowest, behind_highest = 10_000, 32_000
    found = []
    while len(found) < count:
        port = random.SystemRandom().randrange(lowest, behind_highest)
        if claim_port(port):
            found.append(port)
    return found


def claim_port(port):
    """Returns False if the port is in use, or if a test has claimed it."""
    claim = socket.socket(socket.AF_UNIX)
    with socket.socket() as probe:
        try:
            claim.bind(f"\0conclave-test-port-{port}")
            probe.bind((LOOPBACK, port))
        except OSError:
            claim.close()
            return False
    CLAIMS.append(claim)
    return True


def all_vote(logs):
    """A new ensemble of Conclave counts the votes of its first election at once, and the others a moment later."""
    told = [re.findall(r" unseen=([0-9]+)", each) for each in logs]
    return any(each[-1:] == ["0"] for each in told)


def java_class_path(configuration_dir):
    """The class path of Debian's own scripts, with our logging configuration instead of theirs."""
    with open(os.path.join(ZK_SCRIPTS, "zkEnv.sh"), encoding="utf-8") as script:
        declared = re.search(r'^CLASSPATH="?([^"\n]*)"?', script.read(), re.MULTILINE).group(1)
    jars = [entry for entry in declared.split(":") if entry.endswith(".jar")] + list(LOGGING_JARS)
    return ":".join([configuration_dir] + jars)


def is_zookeeper_installed():
    return os.path.exists(os.path.join(ZK_SCRIPTS, "zkEnv.sh")) and shutil.which("java") is not None


def without_connection_event(printed):
    """Another thread of Java's zkCli reports the connection: before an answer, after it, or in the middle of it."""
    return re.sub(r"\n(WATCHER::|WatchedEvent state:SyncConnected type:None path:null)\n", "", printed)


def dying_with_parent(command):
    """A `preexec_fn` would make Python fork, and gRPC's handlers for a fork can wait forever for its threads."""
    return ["/usr/bin/setpriv", "--pdeathsig=KILL", *command]


def await_that(condition, what, timeout_s=WAIT_S, poll_s=POLL_S):
    """The first true value of `condition()`; the test fails with `what` if there is none in time."""
    deadline = time.monotonic() + timeout_s
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {timeout_s} s: {what}")
        time.sleep(poll_s)


def word(server, text):
    """The answer to a four-letter word; empty if there is none."""
    probe = Connection(server.address, WAIT_S)
    probe.send(text)
    answer = probe.receive_text() or b""
    probe.close()
    return answer.decode()


class Server:
    """A server process. `settings` are zoo.cfg keys; they are laid over defaults that suit a test. None omits a key."""

    name = ""

    def __init__(self, scratch, settings=None, port=None):
        self.directory = tempfile.mkdtemp(prefix=self.name + "-", dir=scratch)
        self.data_directory = os.path.join(self.directory, "data")
        self.log_path = os.path.join(self.directory, "log")
        self.port = port or free_port()
        self.settings = {
            "dataDir": self.data_directory,
            "clientPort": self.port,
            "clientPortAddress": LOOPBACK,
            "tickTime": 2000,
            "maxClientCnxns": 0,
            "admin.enableServer": "false",
            "4lw.commands.whitelist": "*",
            "snapCount": 1000000,
        }
        self.settings.update(settings or {})
        self.environment = {}
        self.process = None

    @property
    def address(self):
        return (LOOPBACK, self.port)

    @property
    def connect_string(self):
        return f"{LOOPBACK}:{self.port}"

    def command(self, configuration):
        raise NotImplementedError

    def written_settings(self):
        return self.settings

    def write_configuration(self):
        configuration = os.path.join(self.directory, "zoo.cfg")
        with open(configuration, "w", encoding="utf-8") as file:
            file.writelines(f"{key}={value}\n" for key, value in self.written_settings().items() if value is not None)
        return configuration

    def launch(self):
        """Starts the process without waiting for it to serve."""
        os.makedirs(self.data_directory, exist_ok=True)
        configuration = self.write_configuration()
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                dying_with_parent(self.command(configuration)),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=self.directory,
            )

    def await_serving(self):
        """Returns once the resume of a session that never was is refused: that takes a serving server and leaves
        no trace in it."""
        deadline = time.monotonic() + START_TIMEOUT_S
        while time.monotonic() < deadline:
            if self.process.poll() is not None:
                raise RuntimeError(f"{self.name} exited with {self.process.returncode}:\n{self.log_tail()}")
            probe = Connection(self.address, timeout_s=2.0)
            probe.send_handshake(timeout_ms=1000, session_id=1)
            answer = probe.receive()
            probe.close()
            if answer.kind == "connected":
                return self
            time.sleep(0.02)
        raise RuntimeError(f"{self.name} does not serve after {START_TIMEOUT_S} s:\n{self.log_tail()}")

    def start(self):
        self.launch()
        return self.await_serving()

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        """kill -9, as a power cut would leave the process; the data directory stays."""
        if self.is_running():
            self.process.kill()
        if self.process:
            self.process.wait()

    def stop(self):
        """Asks politely, then insists; the data directory stays."""
        if self.is_running():
            self.process.terminate()
            try:
                self.process.wait(STOP_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                self.process.kill()
        if self.process:
            self.process.wait()

    def assert_no_sanitizer_report(self):
        """The exit code does not tell: most servers are killed, and some are expected to fail."""
        if os.path.exists(self.log_path):
            with open(self.log_path, encoding="utf-8", errors="replace") as file:
                report = SANITIZER_REPORT.search(file.read())
            if report:
                raise AssertionError(report[0])

    def log_tail(self, size=3000):
        try:
            with open(self.log_path, encoding="utf-8", errors="replace") as file:
                return file.read()[-size:]
        except OSError:
            return ""

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.stop()


class ZooKeeper(Server):
    """Apache ZooKeeper as Debian packages it, unless `use_current_release` has been called."""

    name = "zookeeper"
    jars = None

    @classmethod
    def use_current_release(cls):
        """Returns False if its jars are missing and there is no Maven."""
        cls.jars = install_jars("zookeeper", ZOOKEEPER_ARTIFACTS, excluded=["ch.qos.logback:*"])
        return cls.jars is not None

    def command(self, configuration):
        with open(os.path.join(self.directory, "log4j.properties"), "w", encoding="utf-8") as file:
            file.write(LOG4J)
        properties = [f"-D{key}={self.settings[key]}" for key in PLAIN_PROPERTIES if key in self.settings]
        return [
            *(["env", *(f"{name}={value}" for name, value in self.environment.items())] if self.environment else []),
            "java",
            "-Xmx256m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Djava.net.preferIPv4Stack=true",
            f"-Djava.library.path=/usr/lib/{sysconfig.get_config_var('MULTIARCH')}/jni",  # Debian's Snappy
            "-Dzookeeper.forceSync=no",
            "-Dzookeeper.preAllocSize=64",
            *properties,
            "-cp",
            ":".join(map(str, self.jars)) if self.jars else java_class_path(self.directory),
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            configuration,
        ]


class Conclave(Server):
    """The server under test; the path of its program comes from the command line."""

    name = "conclave"

    def __init__(self, binary, scratch, settings=None, port=None):
        super().__init__(scratch, settings, port)
        self.binary = os.path.abspath(binary)

    def command(self, configuration):
        return [self.binary, configuration]

    def written_settings(self):
        if not IS_IN_TENANT:
            return self.settings
        from harness import tenants  # It builds on this module.
        return tenants.move_into_tenant(self)

    def write_configuration(self):
        """Many tests begin with only a majority, and a strict bootstrap would delay all others by 1.5 s.

        The value None for bootstrapNeedsAllMembers selects the server's default.
        """
        configuration = super().write_configuration()
        is_member = any(key.startswith(("server.", "dynamicConfigFile")) for key in self.settings)
        if is_member and not {"bootstrapNeedsAllMembers", "declaredMembers"} & self.settings.keys():
            with open(configuration, "a", encoding="utf-8") as file:
                file.write("bootstrapNeedsAllMembers=false\n")
        return configuration


def make_server(program, scratch, settings=None, port=None):
    """A server for a test of clients: `program` is the path of conclaved, or the word zookeeper."""
    return ZooKeeper(scratch, settings, port) if program == "zookeeper" else Conclave(program, scratch, settings, port)
