"""The greedy clients of ZooKeeper's protocol and of Conclave's admin endpoint."""

import contextlib
import http.client
import itertools

from comparison.clients import LOOPBACK, Refused
from fairness import zookeeper_wire as zk
from fairness.link import NUMBER, numbered
from fairness.trial import Row, Trial, idle, require_success

NODE_COUNT = 100_000
LARGE_SIZE = 1_000_000  # jute.maxbuffer is 1,048,575
# Paths are short, because ZooKeeper puts those of all ephemerals of a session into one transaction of at most 2 MiB.
CHILDREN, MULTIS, EPHEMERALS, LARGE, SMALL = b"/g/c", b"/g/m", b"/g/e", b"/g/large", b"/g/small"
CHILD = CHILDREN + b"/" + NUMBER


def open_session(trial: Trial) -> zk.Session:
    return zk.Session(trial.port).established()


def create_parents(trial: Trial) -> None:
    with open_session(trial) as session:
        for path in (b"/g", CHILDREN, MULTIS, EPHEMERALS, LARGE, SMALL):
            session.call(zk.create(path), tolerated=zk.NODE_EXISTS)


def create_children(trial: Trial) -> None:
    create_parents(trial)
    with open_session(trial) as session:
        require_success(session.pipeline(numbered(zk.create(CHILD, b"value"), trial.scaled(NODE_COUNT)), 500))


def repeat(trial: Trial, depth: int, *frames: bytes) -> None:
    with open_session(trial) as session, trial.measured():
        trial.add(*session.pipeline(trial.repeated(*frames), depth))


def count(trial: Trial) -> None:
    repeat(trial, 500, zk.request(zk.COUNT, zk.sized(CHILDREN)))


def list_children(trial: Trial) -> None:
    repeat(trial, 100, zk.read(zk.GET_CHILDREN, CHILDREN))


def multi_read(trial: Trial) -> None:
    read = zk.read(zk.GET_DATA, CHILD)
    repeat(trial, 4, zk.multi(zk.MULTI_READ, numbered(read, trial.scaled(LARGE_SIZE // (len(read) - 3)))))


def multi(trial: Trial) -> None:
    """A delete has half the size of a create, so one multi deletes the nodes of two."""
    path = MULTIS + b"/" + NUMBER
    half = trial.scaled(LARGE_SIZE // (len(zk.create(path)) - 3))  # a request is 3 bytes shorter within a multi
    creates = numbered(zk.create(path), 2 * half)
    deletes = numbered(zk.request(zk.DELETE, zk.sized(path) + zk.MINUS_ONE), 2 * half)
    repeat(trial, 3, *(zk.multi(zk.MULTI, each) for each in (creates[:half], creates[half:], deletes)))


def big_writes(trial: Trial) -> None:
    repeat(trial, 32, zk.set_data(LARGE, b"x" * trial.scaled(LARGE_SIZE)))


def big_reads(trial: Trial) -> None:
    with open_session(trial) as session:
        session.call(zk.set_data(LARGE, b"x" * trial.scaled(LARGE_SIZE)))
    repeat(trial, 100, zk.read(zk.GET_DATA, LARGE))


def flood(trial: Trial) -> None:
    repeat(trial, 2000, zk.set_data(SMALL, b"x" * 100))


def watches(trial: Trial) -> None:
    requests = numbered(zk.read(zk.EXISTS, CHILD, watch=True), trial.scaled(NODE_COUNT))
    with trial.measured():
        while trial.has_time():
            with open_session(trial) as session:
                trial.add(*session.pipeline(requests, 2000))


def ephemerals(trial: Trial) -> None:
    creates = numbered(zk.create(EPHEMERALS + b"/" + NUMBER, ephemeral=True), trial.scaled(NODE_COUNT))
    with open_session(trial) as session:
        require_success(session.pipeline(creates, 500))
        with trial.measured():
            session.call(zk.CLOSE)
            trial.add(len(creates))
    with open_session(trial) as session:
        if session.call(zk.request(zk.COUNT, zk.sized(EPHEMERALS))) != zk.ZERO:
            raise Refused("ephemerals exist after their session was closed")


def connects(trial: Trial) -> None:
    """Opens and closes 48 sessions at a time. More would overflow ZooKeeper's listen backlog of 50."""
    with trial.measured():
        while trial.has_time():
            with contextlib.ExitStack() as stack:
                sessions = [stack.enter_context(zk.Session(trial.port)) for _ in range(48)]
                for session in sessions:
                    session.established().send(zk.CLOSE)
                for session in sessions:
                    session.receive()
                trial.add(len(sessions))


def export(trial: Trial) -> None:
    """Runs eight exports at once. Each reads the pages that the console's export reads, with data and stat."""
    node_count, page_size = trial.scaled(NODE_COUNT), 1000
    first_page = f"/v1/children{CHILDREN.decode()}?stat&data&limit={page_size}"
    pages = [first_page] + [f"{first_page}&after={start - 1:07}" for start in range(page_size, node_count, page_size)]
    with contextlib.ExitStack() as stack, trial.measured():
        links = [stack.enter_context(contextlib.closing(http.client.HTTPConnection(LOOPBACK, trial.admin_port)))
                 for _ in range(8)]
        for page in itertools.takewhile(lambda _: trial.has_time(), itertools.cycle(pages)):
            for link in links:
                link.request("GET", page)
            for link in links:
                response = link.getresponse()
                trial.add(response.read().count(b'"name"'), response.status != 200)


ROWS = (
    Row("idle", "", idle),
    Row("count", "counts", count, create_children),
    Row("list", "lists", list_children, create_children),
    Row("multi-read", "multis", multi_read, create_children),
    Row("watches", "watches", watches, create_children),
    Row("export", "nodes", export, create_children, is_conclave_only=True),
    Row("big-reads", "reads", big_reads, create_parents),
    Row("flood", "writes", flood, create_parents),
    Row("connects", "sessions", connects),
    Row("multi", "multis", multi, create_parents),
    Row("big-writes", "writes", big_writes, create_parents),
    Row("ephemerals", "nodes", ephemerals, create_parents),
)
