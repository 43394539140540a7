"""The parts that the raw clients of both protocols share."""

import select
import socket
import struct
from typing import Self

from comparison.clients import LOOPBACK

NUMBER = b"#######"
RECEIVED = memoryview(bytearray(1 << 20))  # one for all links: each process has a single thread


def numbered(template: bytes, count: int) -> list[bytes]:
    """Returns copies of an encoded request, with 0 to count - 1 in place of NUMBER."""
    head, tail = template.split(NUMBER)
    return [b"%b%07d%b" % (head, number, tail) for number in range(count)]


class Link:
    """A TCP connection that reads while it writes, so that a deep pipeline cannot deadlock. Failures are OSErrors."""

    def __init__(self, port: int, patience_s: float | None) -> None:
        self.socket = socket.create_connection((LOOPBACK, port), patience_s)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # Closing resets the connection. Otherwise a storm of connects would use up the local ports.
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.setblocking(False)
        self.patience_s = patience_s
        self.unsent = bytearray()
        self.unread = bytearray()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()

    def flush(self) -> None:
        """Sends as much of `unsent` as the socket accepts."""
        try:
            if self.unsent:
                del self.unsent[:self.socket.send(self.unsent)]
        except BlockingIOError:
            pass  # `transfer` waits until the socket accepts more

    def transfer(self) -> None:
        """Sends, then waits until it has added to `unread` or can send more."""
        self.flush()
        readable, writable, _ = select.select([self.socket], [self.socket] if self.unsent else [], [], self.patience_s)
        if readable:
            size = self.socket.recv_into(RECEIVED)
            if size == 0:
                raise ConnectionResetError("the server closed the connection")
            self.unread += RECEIVED[:size]
        elif not writable:
            raise TimeoutError(f"the server sent nothing for {self.patience_s} s")
