"""Asks every route, word, metric and call of a server. The lists are the product's own, so a new one is asked too."""

import base64
import http.client
import json
import re
from pathlib import Path

from harness import ROOT, testbed
from harness.etcd.key_clients import to_json
from harness.testbed import LOOPBACK, four_letter_word
from harness.zookeeper import wire

# One request that has the fields of all calls. The gateway ignores those that a call lacks.
ALL_KEYS = to_json({"key": b"\0", "range_end": b"\0"})
ETCD_REQUEST = {**ALL_KEYS, "ID": 1, "keys": True, "prev_kv": True, "success": [{"request_range": ALL_KEYS}],
                "create_request": {**ALL_KEYS, "start_revision": 1}, **to_json({"name": b"election"})}


def table(source, pattern, begin=""):
    """The matches of the pattern in a table of the product's source."""
    text = Path(ROOT, source).read_text(encoding="utf-8")
    found = re.findall(pattern, text[text.index(begin):].split("\n};")[0])
    assert found, f"{source} has no such table"
    return found


WORDS = table("common/include/conclave/four_letter_words.hpp", r'\{"(\w{4})"', "all_four_letter_words")
OPCODES = table("common/include/conclave/protocol.hpp", r"(\w+) = (-?\d+),", "enum class opcode")
ETCD_CALLS = table("server/ports/etcd/gateway_methods.cpp", r'"(/[\w/]+)",\s+method::', "std::array methods")


def has_mark(output, marks):
    """Also in base64, where a mark can begin at any of three offsets."""
    encoded = [base64.b64encode(mark[skipped:])[:-4] for mark in marks for skipped in range(3)]
    return any(each in output for each in (*marks, *encoded))


def ask_http(port, method, target, headers, body=None):
    """The status and all of the answer. An endless stream is read until it has shown data, or has been refused."""
    connection = http.client.HTTPConnection(LOOPBACK, port, timeout=testbed.WAIT_S)
    try:
        connection.request(method, target, body, headers)
        response = connection.getresponse()
        shown = str(response.getheaders()).encode()
        if response.getheader("content-type", "").startswith("text/event-stream"):
            return response.status, shown + response.readline()
        if not target.endswith(("/watch", "/observe", "/keepalive")):
            return response.status, shown + response.read()
        first = response.readline()
        is_open = b'"created":true' in first and b'"canceled":true' not in first
        return response.status, shown + first + (response.readline() if is_open else b"")
    finally:
        connection.close()


def routes(port, operator):
    """Each method and path. A unit test compares the description of the API with the table of routes."""
    _, description = ask_http(port, "GET", "/v1/openapi.json", operator)
    api = json.loads(description[description.index(b"{\n"):])["paths"]
    commands = re.findall(r'href="(/commands/\w+)"', ask_http(port, "GET", "/commands", operator)[1].decode())
    assert "/commands/dump" in commands
    return sorted([(method.upper(), path) for path in api for method in api[path]] + [("GET", path) for path in commands])


def ask_words(server):
    """The resets come last, because they erase what the other words are to show."""
    ordered = sorted(WORDS, key=lambda word: word.endswith("rst"))
    return {word: four_letter_word(server, word.encode() + (bytes(8) if word == "stmk" else b"")).encode() for word in ordered}


def ask_zookeeper(server, path, login):
    """Sends each operation with the path, alone and in both kinds of multi, each on a connection of its own."""
    record = wire.ustring(path) + wire.boolean(True)
    answers = {}
    for name, number in OPCODES:
        nested = wire.int4(int(number)) + b"\0" + wire.int4(-1) + record + wire.int4(-1) + b"\1" + wire.int4(-1)
        for label, opcode, body in ((name, int(number), record + bytes(24)), (f"multi {name}", 14, nested),
                                    (f"multi_read {name}", 22, nested)):
            connection = wire.Connection(server.address, testbed.WAIT_S)
            connection.send_handshake(timeout_ms=4000)
            requests = [connection.encode("auth", scheme="digest", auth=login)] if login else []
            requests += [connection.encode("ping", xid=1, opcode=opcode, raw=body), connection.encode("closeSession")]
            connection.receive()
            connection.send(b"".join(requests))
            answers[label] = connection.receive_text()
            connection.close()
    return answers


def ask_etcd(port, headers, calls=tuple(ETCD_CALLS)):
    answers = {path: ask_http(port, "GET", path, headers)[1] for path in ("/metrics", "/health", "/readyz?verbose", "/version")}
    return {**answers, **{call: ask_http(port, "POST", "/v3" + call, headers, json.dumps(ETCD_REQUEST))[1] for call in calls}}
