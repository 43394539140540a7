"""A client of etcd's JSON gateway, of the standard library only: unary calls, and streams that are read as they come."""

import collections
import http.client
import json
import queue
import socket
import threading

PREFIX = "/v3/"
Answer = collections.namedtuple("Answer", "status content_type documents text")
NOTHING = "nothing"  # instead of a message that does not come in time
ENDED = "the stream has ended"


def documents_of(text):
    """All JSON documents of a body, or none if there is anything else in it."""
    decoder, position, found = json.JSONDecoder(), 0, []
    while position < len(text):
        if text[position].isspace():
            position += 1
            continue
        try:
            document, position = decoder.raw_decode(text, position)
        except ValueError:
            return []
        found.append(document)
    return found


class Stream:
    """The answers to one watch request. A thread of its own reads them, because a watch never ends by itself."""

    def __init__(self, address, path, body, timeout_s, headers=None):
        self.connection = http.client.HTTPConnection(*address)
        self.connection.request("POST", path, body, headers or {})
        self._start(timeout_s)

    def _start(self, timeout_s):
        self.timeout_s, self.messages, self.unread = timeout_s, queue.Queue(), []
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        try:
            response = self.connection.getresponse()
            while True:
                line = response.readline()
                if not line:
                    break
                if line.strip():
                    self.messages.put(json.loads(line))
        except (OSError, ValueError, AttributeError, http.client.HTTPException):
            pass  # the server has ended it, or close() has
        self.messages.put(ENDED)

    def receive(self):
        if self.unread:
            return self.unread.pop(0)
        try:
            return self.messages.get(timeout=self.timeout_s)
        except queue.Empty:
            return NOTHING

    def receive_controls(self, count):
        """The next messages without events. Those with events, which may come in between, are left for `receive`."""
        controls, events = [], []
        while len(controls) < count:
            message = self.receive()
            has_events = isinstance(message, dict) and message.get("result", {}).get("events")
            (events if has_events else controls).append(message)
        self.unread = events
        return controls

    def close(self):
        if self.connection.sock:
            self.connection.sock.shutdown(socket.SHUT_RDWR)


class Gateway:
    """One connection for unary calls, and one for each stream."""

    name = "gateway"

    def __init__(self, address, timeout_s):
        self.address, self.timeout_s = address, timeout_s
        self.headers = {}
        self.connection = http.client.HTTPConnection(*address, timeout=timeout_s)

    def request(self, verb, path, body=None):
        """Any HTTP request. One that finds the idle connection closed is sent again, as HTTP/1.1 expects of clients."""
        for is_last in (False, True):
            try:
                self.connection.request(verb, path, body, self.headers)
                response = self.connection.getresponse()
                text = response.read().decode("utf-8", "replace")
                return Answer(response.status, response.getheader("Content-Type"), documents_of(text), text)
            except (http.client.RemoteDisconnected, ConnectionError):
                self.connection.close()
                if is_last:
                    raise
        raise AssertionError("unreachable")

    def call(self, path, fields):
        return self.request("POST", PREFIX + path, json.dumps(fields))

    def watch(self, requests):
        return self.stream("watch", requests)

    def stream(self, path, requests):
        return Stream(self.address, PREFIX + path, "".join(map(json.dumps, requests)), self.timeout_s, self.headers)

    def close(self):
        self.connection.close()
