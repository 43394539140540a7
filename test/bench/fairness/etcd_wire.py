"""etcd's protocol: a minimal client for protobuf, gRPC and HTTP/2.

Response headers are not decoded. A unary call has succeeded if a message arrived, because gRPC sends none with an error.
"""

import dataclasses
import itertools
import struct
from collections.abc import Iterable, Iterator

from comparison.clients import Refused
from fairness.link import Link

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
INITIAL_WINDOW_SIZE = 4  # the number of the setting
FRAME_SIZE_MAX, DEFAULT_WINDOW, RECEIVE_WINDOW = 16_384, 65_535, 1 << 30
FRAME_HEAD = struct.Struct(">IBI")  # length and type, flags, stream
UINT = struct.Struct(">I")


def varint(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def field(number: int, value: int | bytes) -> bytes:
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def integers(encoded: bytes) -> dict[int, int]:
    """Returns the integer fields of a protobuf message by their numbers."""
    def take(source: Iterator[int]) -> int:
        byte = next(source, 0)
        return byte if byte < 128 else byte & 127 | take(source) << 7

    found, source = {}, iter(encoded)
    while tag := take(source):
        value = take(source)
        if tag & 7 == 0:
            found[tag >> 3] = value
        else:
            bytes(itertools.islice(source, value))  # skips a string or a message
    return found


def message(*fields: bytes) -> bytes:
    """Returns a protobuf message in the framing of gRPC."""
    content = b"".join(fields)
    return b"\0" + UINT.pack(len(content)) + content


def method(name: str) -> bytes:
    """Returns the header block of a call, without compression."""
    headers = {":method": "POST", ":scheme": "http", ":path": f"/etcdserverpb.{name}", ":authority": "bench",
               "content-type": "application/grpc", "te": "trailers"}
    return "".join(f"\0{len(key):c}{key}{len(value):c}{value}" for key, value in headers.items()).encode()


RANGE, PUT, DELETE_RANGE, TXN, COMPACT = (method(f"KV/{each}") for each in ("Range", "Put", "DeleteRange", "Txn", "Compact"))
GRANT, REVOKE = method("Lease/LeaseGrant"), method("Lease/LeaseRevoke")
KEEP_ALIVE, TIME_TO_LIVE = method("Lease/LeaseKeepAlive"), method("Lease/LeaseTimeToLive")
WATCH = method("Watch/Watch")


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return FRAME_HEAD.pack(len(payload) << 8 | kind, flags, stream) + payload


@dataclasses.dataclass(slots=True)
class Call:
    stream: int
    request: bytes
    half_closes: bool  # after the request
    body: bytearray | None  # None: the response is discarded
    sent: int = 0
    granted: int = 0  # by WINDOW_UPDATE frames
    received: int = 0
    acknowledged: int = 0


class Channel(Link):
    """An HTTP/2 connection with flow control in both directions."""

    def __init__(self, port: int, patience_s: float | None = None) -> None:
        super().__init__(port, patience_s)
        self.streams = itertools.count(1, 2)
        self.calls: dict[int, Call] = {}
        self.sending: list[Call] = []
        self.window = self.stream_window = DEFAULT_WINDOW
        self.unacknowledged = self.successes = self.errors = 0
        self.unsent += b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
        self.unsent += frame(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, RECEIVE_WINDOW))
        self.unsent += frame(WINDOW_UPDATE, 0, 0, UINT.pack(RECEIVE_WINDOW - DEFAULT_WINDOW))

    def start(self, head: bytes, request: bytes, half_closes: bool = True, keeps_body: bool = False) -> Call:
        call = Call(next(self.streams), request, half_closes, bytearray() if keeps_body else None)
        self.calls[call.stream] = call
        self.sending.append(call)
        self.unsent += frame(HEADERS, END_HEADERS, call.stream, head)
        return call

    def call(self, head: bytes, request: bytes) -> bytes:
        """Returns the response of a unary call. Raises Refused if it ends with an error status."""
        call = self.start(head, request, keeps_body=True)
        while call.stream in self.calls:
            self.step()
        if not call.body:
            raise Refused("the call ended with an error status")
        return bytes(call.body[5:])

    def pipeline(self, head: bytes, requests: Iterable[bytes], depth: int) -> tuple[int, int]:
        """Keeps `depth` calls in flight until all have ended. Returns the numbers of successes and of errors."""
        source, other_count = iter(requests), len(self.calls)
        self.successes = self.errors = 0
        while True:
            for request in itertools.islice(source, depth + other_count - len(self.calls)):
                self.start(head, request)
            if len(self.calls) <= other_count:
                return self.successes, self.errors
            self.step()

    def await_messages(self, call: Call, count: int, suffix: bytes = b"") -> int:
        """Consumes `count` messages of a stream. Returns the number of those that do not end with `suffix`."""
        body, others = call.body, 0
        assert body is not None
        while True:
            at, size = 0, len(body)
            while count and at + 5 <= size and (end := at + 5 + UINT.unpack_from(body, at + 1)[0]) <= size:
                others += not body.endswith(suffix, at, end)
                count -= 1
                at = end
            del body[:at]
            if count == 0:
                return others
            if call.stream not in self.calls:
                raise Refused(f"the server ended the stream with {count} messages missing")
            self.step()

    def step(self) -> None:
        """Sends what the windows allow, waits for the server, and handles all complete frames."""
        self.sending = [call for call in self.sending if call.stream in self.calls and not self._send_request(call)]
        self.transfer()
        unread, at = self.unread, 0
        while at + 9 <= len(unread):
            word, flags, stream = FRAME_HEAD.unpack_from(unread, at)
            end = at + 9 + (word >> 8)
            if end > len(unread):
                break
            self._on_frame(word & 255, flags, self.calls.get(stream), stream, unread[at + 9:end])
            at = end
        del unread[:at]
        if self.unacknowledged > RECEIVE_WINDOW // 1024:
            self._acknowledge()

    def _send_request(self, call: Call) -> bool:
        """Returns whether the whole request is sent."""
        while call.sent < len(call.request):
            size = min(len(call.request) - call.sent, FRAME_SIZE_MAX, self.window,
                       self.stream_window + call.granted - call.sent)
            if size <= 0:
                return False
            part = call.request[call.sent:call.sent + size]
            call.sent += size
            self.window -= size
            self.unsent += frame(DATA, END_STREAM if call.half_closes and call.sent == len(call.request) else 0,
                                 call.stream, part)
        return True

    def _acknowledge(self) -> None:
        self.unsent += frame(WINDOW_UPDATE, 0, 0, UINT.pack(self.unacknowledged))
        self.unacknowledged = 0
        for call in self.calls.values():
            if call.received > call.acknowledged:
                self.unsent += frame(WINDOW_UPDATE, 0, call.stream, UINT.pack(call.received - call.acknowledged))
                call.acknowledged = call.received

    def _on_frame(self, kind: int, flags: int, call: Call | None, stream: int, payload: bytearray) -> None:
        if kind == DATA:
            self.unacknowledged += len(payload)
            if call:
                call.received += len(payload)
                if call.body is not None:
                    call.body += payload
        elif call and (kind == RST_STREAM or kind == HEADERS and flags & END_STREAM):
            del self.calls[stream]
            if kind == HEADERS and call.received:
                self.successes += 1
            else:
                self.errors += 1
        elif kind == WINDOW_UPDATE and call:
            call.granted += UINT.unpack(payload)[0]
        elif kind == WINDOW_UPDATE and stream == 0:
            self.window += UINT.unpack(payload)[0]
        elif kind == SETTINGS and not flags & ACK:
            for setting, value in struct.iter_unpack(">HI", payload):
                if setting == INITIAL_WINDOW_SIZE:
                    self.stream_window = value
            self.unsent += frame(SETTINGS, ACK, 0)
        elif kind == PING and not flags & ACK:
            self.unsent += frame(PING, ACK, 0, bytes(payload))
        elif kind == GOAWAY:
            raise ConnectionResetError(f"the server sent GOAWAY with code {UINT.unpack_from(payload, 4)[0]}")
