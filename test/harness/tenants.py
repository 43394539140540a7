"""Tenants with ports of their own, and a neighbor that disturbs them.

With CONCLAVE_TEST_TENANT=1 in the environment, each `servers.Conclave` serves its client ports from the tenant red, while a
neighbor fills the tenant blue. So any suite of clients can run inside a tenant.
"""

import contextlib
import http.client
import itertools
import json
import threading
import time
from pathlib import Path

from harness.etcd.key_clients import EVERYTHING, Keys, Refused
from harness.servers import LOOPBACK, WAIT_S, await_that, free_port
from harness.testbed import NoReply, NoSession, Session

QUOTA_EXCEEDED = -125
PORT_KEYS = ("clientPort", "etcd.clientPort")


def open_ports(nodes, *names):
    """Servers that are not started yet get an admin endpoint, and both ports for each of the tenants."""
    for node in nodes:
        node.settings.update({f"tenant.{name}.{key}": free_port() for name in names for key in PORT_KEYS})
        node.settings.update({"admin.enableServer": "true", "admin.serverPort": free_port()})


class Ports:
    """One server as the clients of a tenant see it. It stands in for the server in `Session`, `Keys` and the shell."""

    def __init__(self, settings, name):
        self.settings = {key: settings[f"tenant.{name}.{key}"] for key in PORT_KEYS}
        self.address = (LOOPBACK, self.settings["clientPort"])
        self.connect_string = f"{LOOPBACK}:{self.settings['clientPort']}"
        self.url = f"http://{LOOPBACK}:{self.settings['etcd.clientPort']}"


def ask(settings, method, target, body=None, is_operator=True):
    """Returns the status and the text of an answer of the admin endpoint."""
    token = Path(settings["dataDir"], "admin-token").read_text(encoding="ascii").strip()
    with contextlib.closing(http.client.HTTPConnection(LOOPBACK, settings["admin.serverPort"], timeout=WAIT_S)) as connection:
        connection.request(method, target, None if body is None else json.dumps(body),
                           {"Authorization": f"Bearer {token}"} if is_operator else {})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()


def listed(node):
    status, text = ask(node.settings, "GET", "/v1/tenants")
    assert status == 200, text
    return {each["name"]: each for each in json.loads(text)["tenants"]}


def create(nodes, name, **limits):
    """Returns once all the servers know the tenant. A new ensemble refuses until its members have met."""
    await_that(lambda: ask(nodes[0].settings, "POST", f"/v1/tenants/{name}", limits)[0] == 201, f"{name} is created")
    await_that(lambda: all(name in listed(node) for node in nodes), f"all servers know {name}")


def disturb(ports, is_over):
    """Writes the paths and keys that tests like, up to the quota. Then it compacts, and begins again."""
    names = ["a", "b", "c", "k", "key", "foo", "test", "t", "lock", "zookeeper/quota/a"]
    # From another address, because maxClientCnxns counts the connections to all tenants.
    with contextlib.closing(Session(ports, source="127.0.0.2")) as session, contextlib.closing(Keys(ports)) as keys:
        for turn, name in enumerate(itertools.cycle(names)):
            if is_over():
                return
            value = b"neighbor" * (turn % 500)
            session.call("create", path=f"/{name}", data=value, flags=turn % 2)
            session.call("setData", path=f"/{name}", data=value)
            try:
                keys.put(name.encode(), value)
            except Refused:
                keys.call("kv/deleterange", **EVERYTHING)
                keys.call("kv/compaction", revision=keys.revision())
                keys.call("maintenance/alarm", action="DEACTIVATE", alarm="NOSPACE")
            time.sleep(0.005)


def move_into_tenant(server):
    """Returns the settings with which the client ports of the server belong to red. Call it before each launch."""
    moved = dict(server.settings)
    for key in PORT_KEYS:
        moved[f"tenant.red.{key}"] = moved.get(key) or free_port()
        moved[f"tenant.blue.{key}"], moved[key] = free_port(), free_port()
    if moved.get("admin.enableServer") == "false":
        moved.update({"admin.enableServer": "true", "admin.serverPort": free_port()})
    quota = {"bytes": int(moved["etcd.quotaBackendBytes"])} if "etcd.quotaBackendBytes" in moved else {}
    earlier = server.process

    def is_over():
        return server.process is not earlier and not server.is_running()

    def run():
        while not is_over():
            with contextlib.suppress(OSError, http.client.HTTPException, NoSession, NoReply, Refused):
                ask(moved, "POST", "/v1/tenants/blue", {"bytes": 100_000})
                if ask(moved, "POST", "/v1/tenants/red", quota)[0] in (201, 409):
                    disturb(Ports(moved, "blue"), is_over)
            time.sleep(0.02)

    threading.Thread(target=run, daemon=True).start()
    return moved
