"""The three ensembles under test, three servers each on this machine: how they are configured, started and killed."""

import asyncio
import pathlib
import shutil
import signal
import socket
import subprocess
import time
from typing import NamedTuple

from comparison import clients
from comparison.servers import CONFIGURATION, TLS_CONFIGURATION, ZooKeeper, conclave_version, free_port

SIZE = 3
START_PATIENCE_S = 1200
ELECTION_PATIENCE_S = 120
ATTEMPT_PATIENCE_S = 2  # a server that starts may accept a connection and never serve it


def path_of_last_node(size, root="/bench"):
    return f"{root}/d{(size - 1) // 1000:06}/n{size - 1:09}"


class Site(NamedTuple):
    """The machine of a server."""

    client_host: str = clients.LOOPBACK
    peer_host: str = clients.LOOPBACK
    launcher: list[str] = []  # runs a command there
    key_file: str = ""  # a key with its certificate, with which the clients' protocol is also served over TLS


class Member:
    """One server of an ensemble and its directory."""

    def __init__(self, number, directory, site):
        self.number = number
        self.site = site
        self.directory = pathlib.Path(directory)
        self.client_port = free_port()
        self.session_port = self.client_port  # for ZooKeeper clients, of a server that has two ports
        self.peer_ports = (free_port(), free_port())
        self.admin_port = free_port()
        self.tls_port = free_port()
        self.command = []
        self.process = None

    def launch(self):
        with open(self.directory / "output.log", "ab") as log:
            self.process = subprocess.Popen(
                [*self.site.launcher, *self.command], stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def end(self, how):
        if self.process is not None:
            self.process.send_signal(how)
            try:
                self.process.wait(30)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
            self.process = None

    def wipe(self):
        """All but the id."""
        data = self.directory / "data"
        number = (data / "myid").read_text(encoding="ascii")
        shutil.rmtree(data)
        data.mkdir()
        (data / "myid").write_text(number, encoding="ascii")

    def is_running(self):
        return self.process is not None and self.process.poll() is None


class Ensemble:
    """Started afresh for each measurement. What differs between the systems is in the subclasses."""

    name = ""
    client = clients.ZooKeeperSession

    def __init__(self, bench, directory):
        self.bench = bench
        self.directory = pathlib.Path(directory)
        self.members = []
        self.timeout_ms = None  # after which a silent leader is given up; None: the default
        self.has_keys = self.client is clients.EtcdGateway
        self.read_operation, self.write_operation = ("etcd-range", "etcd-put") if self.has_keys else ("get", "set")

    def start_fresh(self, size=SIZE, sites=None):
        self.stop()
        shutil.rmtree(self.directory, ignore_errors=True)
        self.members = [Member(number, self.directory / str(number), site)
                        for number, site in enumerate(sites or [Site()] * size, 1)]
        for member in self.members:
            (member.directory / "data").mkdir(parents=True)
            self.configure(member)
        for member in self.members:
            member.launch()
        self.await_service(self.members)

    def stop(self):
        for member in self.members:
            member.end(signal.SIGKILL)

    def await_service(self, members):
        asyncio.run(self._await_service(members))

    async def _await_service(self, members):
        for member in members:
            await self.first_answer(member, lambda client: client.create("/ready"))

    async def connect(self, member):
        return await self.client.open(member.client_port, member.site.client_host)

    async def first_answer(self, member, call):
        """The result of the first call that succeeds, each on a new connection."""
        give_up_at = time.monotonic() + START_PATIENCE_S
        while time.monotonic() < give_up_at:
            if not member.is_running():
                raise SystemExit(f"{self.name} {member.number} has ended, see {member.directory}/output.log")
            client = None
            try:
                client = await asyncio.wait_for(self.connect(member), ATTEMPT_PATIENCE_S)
                return await asyncio.wait_for(call(client), ATTEMPT_PATIENCE_S)
            except (OSError, asyncio.TimeoutError):
                await asyncio.sleep(0.01)
            finally:
                if client is not None:
                    client.close()
        raise SystemExit(f"{self.name} {member.number} does not serve, see {member.directory}/output.log")

    def leader(self):
        give_up_at = time.monotonic() + ELECTION_PATIENCE_S
        while time.monotonic() < give_up_at:
            for member in self.members:
                if member.is_running() and self.leads(member):
                    return member
            time.sleep(0.05)
        raise SystemExit(f"{self.name} has no leader")

    def followers(self):
        leader = self.leader()
        return [member for member in self.members if member is not leader]

    def run(self, *arguments, members=None):
        """A run of the benchmark against some of the members; CPU time is that of all that run."""
        servers = ",".join(f"{each.site.client_host}:{each.tls_port if '--cacert' in arguments else each.client_port}"
                           for each in members or self.members if each.is_running())
        pids = ",".join(str(member.process.pid) for member in self.members if member.is_running())
        return self.bench.run("--servers", servers, "--pid", pids, *arguments)

    def fill(self, count, root="/bench", payload=100):
        """Creates the znodes or keys on which a load works."""
        return self.run("--operation", "etcd-load" if self.has_keys else "load", "--connections", 16, "--pipeline", 64,
                        "--root", root, "--nodes", count, "--payload", payload)

    def configure(self, member):
        raise NotImplementedError

    def leads(self, member):
        try:
            with socket.create_connection((member.site.client_host, member.session_port), timeout=2) as link:
                link.sendall(b"srvr")
                return b"Mode: leader" in b"".join(iter(lambda: link.recv(4096), b""))
        except OSError:
            return False

    def write_configuration(self, member, timeouts):
        lines = [CONFIGURATION.format(
            data=member.directory / "data", host=member.site.client_host, client_port=member.session_port,
            admin_port=member.admin_port), timeouts]
        lines += [f"server.{each.number}={each.site.peer_host}:{each.peer_ports[0]}:{each.peer_ports[1]}\n"
                  for each in self.members]
        if member.site.key_file and not self.has_keys:
            lines.append(TLS_CONFIGURATION.format(host=member.site.client_host, port=member.tls_port, keys=member.site.key_file))
        path = member.directory / "zoo.cfg"
        path.write_text("".join(lines), encoding="ascii")
        (member.directory / "data" / "myid").write_text(str(member.number), encoding="ascii")
        return path


class ZooKeeperEnsemble(Ensemble):
    name = "ZooKeeper"

    def __init__(self, bench, directory):
        super().__init__(bench, directory)
        self.single = ZooKeeper()

    def configure(self, member):
        timeouts = f"tickTime={self.timeout_ms // 2}\nsyncLimit=2\n" if self.timeout_ms else ""
        member.command = self.single.command_for(member.directory, self.write_configuration(member, timeouts))

    def version(self):
        return self.single.version

    def settings(self):
        return self.single.settings()


class ConclaveEnsemble(Ensemble):
    """conclaved from a build directory."""

    name = "Conclave"

    def __init__(self, bench, directory, program):
        super().__init__(bench, directory)
        self.program = pathlib.Path(program).resolve()
        if not self.program.exists():
            raise SystemExit(f"there is no {program}; build it first")

    def configure(self, member):
        timeouts = f"electionTimeout={self.timeout_ms}\n" if self.timeout_ms else ""
        member.command = [str(self.program), str(self.write_configuration(member, timeouts))]

    def version(self):
        return conclave_version(self.program)

    @staticmethod
    def settings():
        return "defaults, with the same quota for keys"


class EtcdEnsemble(Ensemble):
    """The load is gRPC over HTTP/2, as etcd's own clients speak it."""

    name = "etcd"
    client = clients.EtcdGateway
    arguments = ["--quota-backend-bytes", "8589934592"]  # the largest; the default would end a long run

    def __init__(self, bench, directory, program="etcd"):
        super().__init__(bench, directory)
        self.program = shutil.which(program)
        if self.program is None:
            raise SystemExit(f"there is no program {program}; test/interop/etcd/build_etcd_programs.py builds one")

    def configure(self, member):
        names = ",".join(f"m{each.number}=http://{each.site.peer_host}:{each.peer_ports[0]}" for each in self.members)
        client_url = f"http://{member.site.client_host}:{member.client_port}"
        tls_url = f",https://{member.site.client_host}:{member.tls_port}" if member.site.key_file else ""
        peer_url = f"http://{member.site.peer_host}:{member.peer_ports[0]}"
        member.command = [
            self.program, "--name", f"m{member.number}", "--data-dir", str(member.directory / "data"),
            "--listen-client-urls", client_url + tls_url, "--advertise-client-urls", client_url,
            "--listen-peer-urls", peer_url, "--initial-advertise-peer-urls", peer_url,
            "--initial-cluster", names, "--initial-cluster-token", str(self.directory), *self.arguments,
        ]
        if member.site.key_file:
            member.command += ["--cert-file", member.site.key_file, "--key-file", member.site.key_file]
        if self.timeout_ms:
            member.command += [f"--election-timeout={self.timeout_ms}", f"--heartbeat-interval={self.timeout_ms // 10}"]

    def leads(self, member):
        async def ask():
            client = await self.connect(member)
            try:
                return await client.call("/v3/maintenance/status", {})
            finally:
                client.close()

        try:
            status = asyncio.run(asyncio.wait_for(ask(), 2))
        except (OSError, asyncio.TimeoutError):
            return False
        return status.get("leader", "0") == status["header"]["member_id"]

    def version(self):
        shown = subprocess.run([self.program, "--version"], check=True, capture_output=True, text=True)
        return shown.stdout.splitlines()[0].removeprefix("etcd Version: ")

    def settings(self):
        return " ".join(self.arguments)
