"""ZooKeeper's protocol with requests that are encoded once and replies that are only counted."""

import itertools
import struct
from collections.abc import Iterable
from typing import Self

from comparison.clients import Refused
from fairness.link import Link

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_CHILDREN, MULTI, MULTI_READ, COUNT = 1, 2, 3, 4, 5, 8, 14, 22, 104
NODE_EXISTS = -110
INT = struct.Struct(">i")
ZERO, MINUS_ONE = INT.pack(0), INT.pack(-1)
PING, CLOSE = struct.pack(">iii", 8, -2, 11), struct.pack(">iii", 8, 1, -11)
NEW_SESSION = struct.pack(">qi16x", 0, 16)  # id and password


class Expired(Refused):
    """The session or the lease no longer exists."""


def sized(content: bytes) -> bytes:
    return INT.pack(len(content)) + content


def request(operation: int, body: bytes) -> bytes:
    """Returns a whole frame. Replies arrive in order, so all requests have the same xid."""
    return sized(struct.pack(">ii", 1, operation) + body)


def read(operation: int, path: bytes, watch: bool = False) -> bytes:
    return request(operation, sized(path) + bytes([watch]))


def create(path: bytes, data: bytes = b"", ephemeral: bool = False) -> bytes:
    acl = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
    return request(CREATE, sized(path) + sized(data) + acl + INT.pack(ephemeral))


def set_data(path: bytes, data: bytes) -> bytes:
    return request(SET_DATA, sized(path) + sized(data) + MINUS_ONE)


def multi(operation: int, requests: Iterable[bytes]) -> bytes:
    """Joins whole frames into one multi or multiRead."""
    parts = (each[8:12] + b"\0" + MINUS_ONE + each[12:] for each in requests)
    return request(operation, b"".join(parts) + MINUS_ONE + b"\1" + MINUS_ONE)


class Session(Link):
    """A connection that has sent its handshake. Call `established` before the first request."""

    def __init__(
        self, port: int, timeout_ms: int = 40_000, identity: bytes = NEW_SESSION, patience_s: float | None = None
    ) -> None:
        super().__init__(port, patience_s)
        self.identity = identity
        self.send(sized(struct.pack(">iqi", 0, 0, timeout_ms) + identity + b"\0"))

    def established(self) -> Self:
        reply = self.receive()
        if INT.unpack_from(reply, 4)[0] <= 0:
            raise Expired("the session has expired")
        self.identity = reply[8:8 + len(NEW_SESSION)]
        return self

    def send(self, frame: bytes) -> None:
        self.unsent += frame
        self.flush()

    def receive(self) -> bytes:
        while len(self.unread) < 4 or len(self.unread) < (end := 4 + INT.unpack_from(self.unread)[0]):
            self.transfer()
        reply = bytes(self.unread[4:end])
        del self.unread[:end]
        return reply

    def call(self, frame: bytes, tolerated: int = 0) -> bytes:
        """Returns the body of the reply. Raises Refused for an error code other than `tolerated`."""
        self.send(frame)
        reply = self.receive()
        error, = INT.unpack_from(reply, 12)
        if error not in (0, tolerated):
            raise Refused(f"the server answered with error {error}")
        return reply[16:]

    def pipeline(self, frames: Iterable[bytes], depth: int) -> tuple[int, int]:
        """Keeps `depth` requests in flight until all are answered. Returns the numbers of successes and of errors."""
        source, unread = iter(frames), self.unread
        sent = answered = errors = 0
        while True:
            batch = list(itertools.islice(source, depth - sent + answered))
            self.unsent += b"".join(batch)
            sent += len(batch)
            if answered == sent:
                return answered - errors, errors
            self.transfer()
            at, size = 0, len(unread)
            while at + 4 <= size and (end := at + 4 + INT.unpack_from(unread, at)[0]) <= size:
                # A failed multi has no error in its header; its first result has the type -1.
                if not unread.startswith(ZERO, at + 16) or unread.startswith(MINUS_ONE, at + 20, end):
                    errors += 1
                answered += 1
                at = end
            del unread[:at]
