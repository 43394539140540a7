"""Writes data of every kind to a server, and reads everything that clients can see, for the tests of copies."""

import base64
import hashlib
import json
import os
import subprocess
import urllib.error
import urllib.request

TIMEOUT_S = 120
ALL_KEYS = {"key": b"\0", "range_end": b"\0"}


def run(*arguments):
    return subprocess.run(list(map(str, arguments)), capture_output=True, text=True, timeout=TIMEOUT_S, check=False,
                          env=dict(os.environ, ETCDCTL_API="3"))


def etcdctl(server, *arguments):
    return run("etcdctl", f"--endpoints={server.url}", "--command-timeout=60s", "--dial-timeout=60s", *arguments)


def hashes_of(folder):
    return {path: path.is_file() and hashlib.sha256(path.read_bytes()).digest() for path in folder.rglob("*")}


class Client:
    """A client of the JSON gateway. The password of each user is its name and "-secret"."""

    def __init__(self, server, user=None):
        self.url, self.fields = server.url, {}
        if user:
            self.fields["Authorization"] = self.must("auth/authenticate", name=user, password=f"{user}-secret")["token"]

    def open(self, path, **fields):
        body = json.dumps(fields, default=lambda value: base64.b64encode(value).decode())
        return urllib.request.urlopen(urllib.request.Request(f"{self.url}/v3/{path}", body.encode(), self.fields),
                                      timeout=TIMEOUT_S)

    def call(self, path, **fields):
        """The answer; an error has a field "message"."""
        try:
            with self.open(path, **fields) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as refusal:
            with refusal:
                return json.load(refusal)

    def must(self, path, **fields):
        answer = self.call(path, **fields)
        assert "message" not in answer, (path, answer)
        return answer

    def put(self, key, value=b"", **options):
        return int(self.must("kv/put", key=key, value=value, **options)["header"]["revision"])

    def revision(self):
        return int(self.must("kv/range", key=b"/app/")["header"]["revision"])

    def events(self, first, last):
        found = []
        with self.open("watch", create_request={**ALL_KEYS, "start_revision": first, "prev_kv": True}) as stream:
            while not found or int(found[-1]["kv"]["mod_revision"]) < last:
                found += json.loads(stream.readline())["result"].get("events", [])
        return found

    def add_user(self, name, role):
        self.must("auth/user/add", name=name, password=f"{name}-secret")
        self.must("auth/user/grant", user=name, role=role)


def write_keys(client):
    """Fills several pages of etcd's database. Returns the revision of its compaction."""
    client.must("lease/grant", ID=7, TTL=3600)
    client.must("lease/grant", ID=8, TTL=7200)
    client.must("kv/txn", success=[{"request_put": {"key": b"/many/%03d" % n, "value": b"v" * n}} for n in range(100)])
    for key in (b"/old", b"/old", b"/gone", b"/again", b"\0\xff", b"/long" * 200):
        client.put(key, b"before")
    client.put(b"/large", b"x" * 20_000)
    client.must("kv/deleterange", key=b"/gone")
    compacted = client.put(b"/leased", lease=7)
    client.must("kv/compaction", revision=compacted, physical=True)
    client.put(b"/old", b"after")
    client.must("kv/deleterange", key=b"/again")
    client.put(b"/again", b"after")
    return compacted


def write_users(server):
    """Enables authentication, then writes; some of these writes are refused. Returns a client of the user root."""
    client = Client(server)
    client.must("auth/role/add", name="app")
    client.must("auth/role/grant", name="app", perm={"permType": "READWRITE", "key": b"/app/", "range_end": b"/app0"})
    client.add_user("root", "root")
    client.add_user("app", "app")
    client.must("auth/user/add", name="certified", options={"no_password": True})
    client.must("auth/enable")
    root, app = Client(server, "root"), Client(server, "app")
    app.must("lease/grant", ID=9, TTL=1800)
    app.put(b"/app/brief", lease=9)
    app.must("lease/revoke", ID=9)
    refused = [app.call("kv/put", key=b"/foreign"), app.call("lease/revoke", ID=7), app.call("auth/role/add", name="own")]
    root.must("maintenance/alarm", action="ACTIVATE", memberID=1, alarm="NOSPACE")
    refused.append(root.call("kv/put", key=b"/full"))
    root.must("kv/deleterange", key=b"/many/010", range_end=b"/many/090")
    root.must("maintenance/alarm", action="DEACTIVATE", memberID=1, alarm="NOSPACE")
    assert all("message" in each for each in refused), refused
    app.put(b"/app/last", b"written")
    return root


def observe_newest(client):
    leases = [client.must("lease/timetolive", ID=each["ID"], keys=True) for each in client.must("lease/leases")["leases"]]
    users, roles = client.must("auth/user/list").get("users", []), client.must("auth/role/list").get("roles", [])
    return {
        "keys": client.must("kv/range", **ALL_KEYS)["kvs"],
        "leases": {each["ID"]: [each["grantedTTL"], sorted(each.get("keys", []))] for each in leases},
        "users": {name: client.must("auth/user/get", name=name).get("roles") for name in users},
        "roles": {name: client.must("auth/role/get", role=name).get("perm") for name in roles},
    }


def observe(client, compacted):
    """Keys at several revisions, all events after the compaction, leases, users and roles."""
    revision = client.revision()
    ranges = [client.call("kv/range", **ALL_KEYS, revision=at) for at in (compacted - 1, compacted, compacted + 2, 0)]
    return {
        **observe_newest(client),
        "revision": revision,
        "compacted": compacted,
        "keys": [each.get("message") or each["kvs"] for each in ranges],
        "events": client.events(compacted + 1, revision),
    }


def assert_restored(test, client, seen):
    """The keys, leases, users and roles are those of `observe`, at a later revision whose history is compacted."""
    found = observe_newest(client)
    test.assertEqual(found, {**{part: seen[part] for part in found}, "keys": seen["keys"][-1]})
    test.assertGreater(client.revision(), seen["revision"] + 1_000_000)
    test.assertIn("compacted", client.call("kv/range", **ALL_KEYS, revision=seen["revision"] + 1)["message"])
