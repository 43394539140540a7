"""The two servers under test: how each is configured and started."""

import collections
import socket
import subprocess

from harness import servers as interop_servers

# The same file for ZooKeeper and Conclave. Other keys keep their defaults: forceSync, snapCount, preAllocSize. One address may
# open any number of connections because the benchmark has a single one. initLimit lets ZooKeeper catch up over a slow link.
CONFIGURATION = """\
tickTime=2000
initLimit=100
syncLimit=5
dataDir={data}
clientPort={client_port}
clientPortAddress={host}
maxClientCnxns=0
admin.serverAddress=127.0.0.1
admin.serverPort={admin_port}
"""
TLS_CONFIGURATION = """\
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
secureClientPort={port}
secureClientPortAddress={host}
ssl.keyStore.location={keys}
ssl.trustStore.location={keys}
ssl.clientAuth=none
"""
RECENT_PORTS = collections.deque(maxlen=1000)


def free_port():
    """The system may offer a port again before its server listens."""
    while True:
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            port = probe.getsockname()[1]
        if port not in RECENT_PORTS:
            RECENT_PORTS.append(port)
            return port


def conclave_version(program):
    shown = subprocess.run([program, "--version"], check=False, capture_output=True, text=True)
    lines = shown.stdout.splitlines()
    return lines[0] if shown.returncode == 0 and lines else "unknown version"


class ZooKeeper:
    """The current release from Maven Central, with the arguments and the heap of its zkServer.sh."""

    java = "java"
    main_class = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
    jvm_arguments = [
        "-XX:+HeapDumpOnOutOfMemoryError",
        "-XX:OnOutOfMemoryError=kill -9 %p",
        "-Xmx1g",
        "-Dcom.sun.management.jmxremote",
        "-Dcom.sun.management.jmxremote.local.only=true",
    ]

    def __init__(self):
        if not interop_servers.ZooKeeper.use_current_release():
            raise SystemExit("ZooKeeper's jars come from Maven Central; install Maven first")
        self.class_path = ":".join(map(str, interop_servers.ZooKeeper.jars))
        self.version = interop_servers.CURRENT_ZOOKEEPER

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
