"""Reports which calls an ensemble serves: kazoo_probe.py SERVER,SERVER,... PATH DEADLINE_SECONDS KIND...

It runs until its input ends. probes.py describes its calls and its output.
"""

import logging
import os
import random
import select
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.protocol.states import ZnodeStat

PAUSE_MAX_S = 0.1
POLL_S = 0.01
# With the default backoff, the figures would show how long kazoo sleeps after an outage.
RECONNECTION = {"max_tries": -1, "max_delay": 0.2}


def report(kind: str, began: float, is_ok: bool) -> None:
    os.write(sys.stdout.fileno(), f"{kind} {began} {time.time() - began} {'ok' if is_ok else 'failed'}\n".encode())


class Session:
    """Begins at the first of the servers, and watches the node."""

    def __init__(self, servers: list[str], path: str) -> None:
        self.delivered_zxid = 0
        self.client = KazooClient(",".join(servers), randomize_hosts=False, connection_retry=RECONNECTION)
        self.client.start()
        self.client.ensure_path(path)
        self.client.DataWatch(path, self.on_change)

    def on_change(self, _: bytes, stat: ZnodeStat) -> None:
        self.delivered_zxid = stat.mzxid


def write(sessions: list[Session], path: str, deadline_s: float) -> None:
    began = time.time()
    try:
        zxid = random.choice(sessions).client.set_async(path, bytes(100)).get(timeout=deadline_s).mzxid
    except (KazooException, KazooTimeoutError):
        return report("write", began, False)
    report("write", began, True)
    while any(each.delivered_zxid < zxid for each in sessions) and time.time() < began + deadline_s:
        time.sleep(POLL_S)
    report("event", began, time.time() < began + deadline_s)


def read(sessions: list[Session], path: str, deadline_s: float) -> None:
    began, client = time.time(), random.choice(sessions).client
    try:
        for answer in client.sync_async(path), client.get_async(path):
            answer.get(timeout=began + deadline_s - time.time())
    except (KazooException, KazooTimeoutError):
        return report("read", began, False)
    report("read", began, True)


def main() -> None:
    logging.disable(logging.WARNING)
    servers, path, deadline_s = sys.argv[1].split(","), sys.argv[2], float(sys.argv[3])
    sessions = [Session(servers[first:] + servers[:first], path) for first in range(len(servers))]
    calls = [{"write": write, "read": read}[kind] for kind in sys.argv[4:]]
    while not select.select([sys.stdin], [], [], random.uniform(0, PAUSE_MAX_S))[0]:
        threading.Thread(target=random.choice(calls), args=(sessions, path, deadline_s), daemon=True).start()
    os._exit(0)  # an orderly exit would wait for servers that may never answer


if __name__ == "__main__":
    main()
