"""The polite clients. Each is a process that sends one small request at a time and records how long it waited."""

import contextlib
import dataclasses
import multiprocessing
import os
import select
import time
from collections.abc import Callable, Iterator
from multiprocessing.connection import Connection
from typing import NamedTuple

from comparison.clients import Refused
from fairness import etcd_wire as etcd, zookeeper_wire as zk
from fairness.etcd_wire import field, message

PAUSE_S = 0.001
PATIENCE_S = 30  # for one request with all its attempts
SESSION_TIMEOUT_MS = 4000
LEASE_TTL_S = 3
NICENESS = -15


class Sample(NamedTuple):
    sent_at: float
    answered_at: float
    core_ms: float


@dataclasses.dataclass
class Record:
    samples: list[Sample] = dataclasses.field(default_factory=list)
    lost_connections: int = 0
    expired: int = 0
    errors: int = 0
    gave_up: bool = False


@dataclasses.dataclass
class Client:
    """One repeated request. `core_pid` names the process whose main thread is measured during each request."""

    port: int
    request: bytes = b""
    method: bytes = b""  # of etcd's API
    pause_s: float = PAUSE_S
    core_pid: int | None = None

    def connect(self) -> None:
        raise NotImplementedError

    def ask(self) -> None:
        raise NotImplementedError


class ZooKeeperClient(Client):
    identity = zk.NEW_SESSION

    def connect(self) -> None:
        try:
            self.session = zk.Session(self.port, SESSION_TIMEOUT_MS, self.identity, PATIENCE_S).established()
            self.identity = self.session.identity
        except zk.Expired:
            self.identity = zk.NEW_SESSION
            raise

    def ask(self) -> None:
        self.session.call(self.request)


class EtcdClient(Client):
    def connect(self) -> None:
        self.channel = etcd.Channel(self.port, PATIENCE_S)

    def ask(self) -> None:
        self.channel.call(self.method, self.request)


class LeaseHolder(EtcdClient):
    lease = 0

    def ask(self) -> None:
        if not self.lease:
            self.lease = etcd.integers(self.channel.call(etcd.GRANT, message(field(1, LEASE_TTL_S))))[2]
        elif not etcd.integers(self.channel.call(etcd.KEEP_ALIVE, message(field(1, self.lease)))).get(3):  # the TTL
            self.lease = 0
            raise zk.Expired("the lease has expired")


def cpu_clock(pid: int | None) -> Callable[[], float]:
    """Returns a function that reads the CPU time of the main thread of a process, in milliseconds.

    While the thread runs, the kernel may update this time only at each tick, so a difference can be wrong by one tick.
    """
    if pid is None:
        return lambda: 0.0
    descriptor = os.open(f"/proc/{pid}/task/{pid}/schedstat", os.O_RDONLY)
    return lambda: int(os.pread(descriptor, 100, 0).split()[0]) / 1e6


def ask_until_answered(client: Client, record: Record) -> None:
    """Repeats a failed request, on a new connection if necessary, and counts the failures."""
    give_up_at, is_connected = time.monotonic() + PATIENCE_S, True
    while time.monotonic() < give_up_at:
        try:
            if not is_connected:
                client.connect()
                is_connected = True
            return client.ask()
        except zk.Expired:
            record.expired += 1
        except Refused:
            record.errors += 1
        except OSError:
            record.lost_connections += is_connected
            is_connected = False
        time.sleep(0.01)
    record.gave_up = True


def run_client(client: Client, parent: Connection) -> None:
    """Is the process of a client. One request follows the parent's message to stop, and detects a late expiry."""
    with contextlib.suppress(PermissionError):  # the figures then include more waiting for a CPU
        os.setpriority(os.PRIO_PROCESS, 0, NICENESS)
    record, core_ms, is_last = Record(), cpu_clock(client.core_pid), False
    client.connect()
    client.ask()
    parent.send("ready")
    with contextlib.suppress(ProcessLookupError):  # the server has ended, which the parent reports
        while not is_last and not record.gave_up:
            is_last = bool(select.select([parent], [], [], client.pause_s)[0])
            core_before, sent_at = core_ms(), time.monotonic()
            ask_until_answered(client, record)
            record.samples.append(Sample(sent_at, time.monotonic(), core_ms() - core_before))
    parent.send(record)


@contextlib.contextmanager
def running(clients: dict[str, Client], records: dict[str, Record]) -> Iterator[None]:
    """Runs the clients during the block. Fills `records` after it, also if the block fails."""
    context = multiprocessing.get_context("forkserver")  # a plain fork would keep the greedy client's sockets open
    pipes = {}
    with contextlib.ExitStack() as stack:
        for name, client in clients.items():
            pipes[name], other_end = context.Pipe()
            process = context.Process(target=run_client, args=(client, other_end))
            process.start()
            other_end.close()
            stack.callback(process.join)
            stack.callback(process.kill)
        for pipe in pipes.values():
            pipe.recv()
        try:
            yield
        finally:
            for pipe in pipes.values():
                with contextlib.suppress(BrokenPipeError):  # the client gave up, and its record is in the pipe
                    pipe.send("stop")
            records.update((name, pipe.recv()) for name, pipe in pipes.items())


def pinging_session(port: int) -> Client:
    return ZooKeeperClient(port, zk.PING, pause_s=SESSION_TIMEOUT_MS / 3000)


def lease_holder(port: int) -> Client:
    return LeaseHolder(port, pause_s=LEASE_TTL_S / 3)


def zookeeper_clients(port: int, core_pid: int | None) -> dict[str, Client]:
    with zk.Session(port).established() as session:
        for path in (b"/polite-read", b"/polite-write"):
            session.call(zk.create(path, b"value"), tolerated=zk.NODE_EXISTS)
    return {"read": ZooKeeperClient(port, zk.read(zk.GET_DATA, b"/polite-read"), core_pid=core_pid),
            "write": ZooKeeperClient(port, zk.set_data(b"/polite-write", b"value"))}


def etcd_clients(port: int, core_pid: int | None) -> dict[str, Client]:
    """The core thread is measured with a serializable Range, because that does not wait for other servers."""
    key, value = field(1, b"/polite-read"), field(2, b"value")
    with etcd.Channel(port) as channel:
        channel.call(etcd.PUT, message(key, value))
    return {"read": EtcdClient(port, message(key), etcd.RANGE),
            "write": EtcdClient(port, message(field(1, b"/polite-write"), value), etcd.PUT),
            "serializable": EtcdClient(port, message(key, field(7, True)), etcd.RANGE, core_pid=core_pid)}
