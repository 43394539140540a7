"""The two servers under test: how each is configured and started."""

import pathlib
import socket
import subprocess

# The same file for ZooKeeper and Conclave. What it does not name has its default: forceSync, snapCount, preAllocSize. The listeners are on
# loopback, and one address may open any number of connections because the benchmark has a single one.
CONFIGURATION = """\
tickTime=2000
initLimit=10
syncLimit=5
dataDir={data}
clientPort={client_port}
clientPortAddress=127.0.0.1
maxClientCnxns=0
admin.serverAddress=127.0.0.1
admin.serverPort={admin_port}
"""

DEBIAN_ENVIRONMENT = "/usr/share/zookeeper/bin/zkEnv.sh"


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def zookeeper_version():
    shown = subprocess.run(
        ["dpkg-query", "-W", "-f", "${Version}", "zookeeper"], check=True, capture_output=True, text=True
    )
    return shown.stdout.strip()


def conclave_version(program):
    shown = subprocess.run([program, "--version"], check=False, capture_output=True, text=True)
    lines = shown.stdout.splitlines()
    return lines[0] if shown.returncode == 0 and lines else "unknown version"


class ZooKeeper:
    """Debian's package, with the arguments of its zkServer.sh (JMX included) and a heap of 1 GB, which is what upstream's
    zkServer.sh gives; Debian's leaves the choice to the JVM, a quarter of the memory of the machine."""

    jvm_arguments = [
        "-XX:+HeapDumpOnOutOfMemoryError",
        "-XX:OnOutOfMemoryError=kill -9 %p",
        "-Xmx1g",
        "-Dcom.sun.management.jmxremote",
        "-Dcom.sun.management.jmxremote.local.only=true",
    ]

    def __init__(self):
        if not pathlib.Path(DEBIAN_ENVIRONMENT).exists():
            raise SystemExit("install Debian's package zookeeper first")
        script = f'. {DEBIAN_ENVIRONMENT}; printf "%s\\n" "$JAVA" "$CLASSPATH" "$ZOOMAIN"'
        shown = subprocess.run(["bash", "-c", script], check=True, capture_output=True, text=True)
        self.java, self.class_path, self.main_class = shown.stdout.splitlines()

    def command_for(self, directory, configuration):
        return [
            self.java,
            f"-Dzookeeper.log.dir={directory}",
            "-Dzookeeper.log.file=zookeeper.log",
            *self.jvm_arguments,
            "-cp", self.class_path,
            self.main_class, str(configuration),
        ]

    def settings(self):
        shown = subprocess.run([self.java, "-version"], check=True, capture_output=True, text=True)
        return f"{shown.stderr.splitlines()[0]}, the flags of its zkServer.sh, -Xmx1g"
