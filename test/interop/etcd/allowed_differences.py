"""Answers of conclaved that differ from those of etcd 3.4.23 on purpose: the reason, and the messages of each side.

A row that no case meets makes the test fail, so no row outlives its reason.
"""

import collections

from vocabulary import ABSENT, ANYTHING, Beginning, created

Allowed = collections.namedtuple("Allowed", "reason etcd conclave")

MEMBER = {"ID": ANYTHING, "name": ANYTHING, "peerURLs": [ANYTHING], "clientURLs": [ANYTHING], "isLearner": ABSENT}
STATUS = {
    "dbSize": ANYTHING,
    "dbSizeInUse": ANYTHING,
    "leader": ANYTHING,
    "raftTerm": ANYTHING,
    "raftIndex": ANYTHING,
    "errors": [],
}


def refused(text):
    return [{"status": 400, "type": "application/json"}, {"error": text, "message": text, "code": 3}]


DIFFERENCES = {
    "member-list": Allowed(
        "ids, names and URLs are those of the server; conclaved also tells the revision",
        etcd=[{"status": 200}, {"header": {"revision": ABSENT}, "members": [MEMBER]}],
        conclave=[{"status": 200}, {"members": [{**MEMBER, "peerURLs": ["http://localhost:2380"]}]}],
    ),
    "status": Allowed(
        "conclaved announces the release of etcd whose API it serves, and has sizes and log positions of its own",
        etcd=[{"status": 200}, {"version": "3.4.23", **STATUS}],
        conclave=[{"status": 200}, {"version": "3.7.5", **STATUS}],
    ),
    "health": Allowed(
        "etcd 3.5 adds a reason",
        etcd=[{"status": 200}, {"health": "true"}],
        conclave=[{"status": 200}, {"health": "true", "reason": ""}],
    ),
    "version": Allowed(
        "conclaved announces the release of etcd whose API it serves",
        etcd=[{"status": 200, "type": "application/json"}, {"etcdserver": "3.4.23", "etcdcluster": "3.4.0"}],
        conclave=[{"status": 200, "type": "application/json"},
                  {"etcdserver": "3.7.5", "etcdcluster": "3.7.0", "storage": "3.7.0"}],
    ),
    "probes": Allowed(
        "etcd has them since 3.5.11",
        etcd=[{"status": 404}, ANYTHING],
        conclave=[{"status": 200}, "ok\n"],
    ),
    "alarm-header": Allowed(
        "etcd sends a header since 3.5",
        etcd=[{"status": 200}, {"header": ABSENT, "alarms": []}],
        conclave=[{"status": 200}, {"header": ANYTHING, "alarms": []}],
    ),
    "malformed-json": Allowed(
        "etcd shows the errors of Go's JSON library; those of conclaved name the field",
        etcd=[{"status": 400, "type": "application/json"}, {"code": 3}],
        conclave=[{"status": 400, "type": "application/json"}, {"code": 3}],
    ),
    "integer-forms": Allowed(
        "conclaved reads integers with an exponent or a fraction of zero, as etcd 3.7 does",
        etcd=[{"status": 400}, {"code": 3}],
        conclave=[{"status": 200}, {"count": 1}],
    ),
    "base64-forms": Allowed(
        "conclaved reads base64 for URLs and without padding too, as the JSON form of protobuf asks for",
        etcd=[{"status": 400}, {"code": 3}],
        conclave=[{"status": 200}, {"count": 1}],
    ),
    "sort-target": Allowed(
        "etcd 3.4 and 3.5 panic; 3.6 refuses the request",
        etcd=[],
        conclave=refused("etcdserver: invalid sort option"),
    ),
    "alarm-action": Allowed(
        "etcd 3.4 panics",
        etcd=[],
        conclave=[{"status": 400}, {"code": 3}],
    ),
    "sort-order": Allowed(
        "etcd 3.4 ignores an unknown order; 3.6 refuses the request",
        etcd=[{"status": 200}, {"count": 2}],
        conclave=refused("etcdserver: invalid sort option"),
    ),
    "negative-start": Allowed(
        "etcd 3.4 takes it for a revision and may show the whole history; later releases refuse the watch",
        etcd=[created(0), ANYTHING],
        conclave=[
            created(-1, canceled=True, cancel_reason="etcdserver: mvcc: required revision has been compacted"),
            created(0),
        ],
    ),
    "delete-at-the-compaction": Allowed(
        "etcd 3.4 loses a deletion at exactly the compacted revision, which a watch from there must show",
        etcd=[{"0": [{"type": None, "kv": {"key": b"a"}}], "1": Beginning([{"kv": {"key": b"c"}}])}],
        conclave=[{"0": Beginning([{"type": "DELETE", "kv": {"key": b"a"}}]), "1": Beginning([{"kv": {"key": b"c"}}])}],
    ),
}
