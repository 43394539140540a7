"""The time that a move from ZooKeeper or from etcd takes."""

import re
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from comparison.figures import Figure
from comparison.lab import Lab

TAKEOVER = Path(__file__).resolve().parents[1] / "takeover.py"
TAKEOVER_TIMES = {
    "first copy": "first copy, while ZooKeeper serves",
    "servers": "from the end of ZooKeeper's quorum until Conclave serves",
    "kazoo": "pause of kazoo",
    "Java": "pause of Java, which waits up to 1 s before each attempt to connect",
    "way back": "the way back, during which no server serves",
}


def measure(lab: Lab) -> Iterator[Figure]:
    count, conclaved = lab.scaled(100_000), lab.programs / "conclaved"
    printed = subprocess.check_output([TAKEOVER, conclaved, f"--nodes={count}", f"--switches={lab.repeat}"], text=True)
    medians = dict(re.findall(r"^(.+): median ([\d.]+) s", printed, re.MULTILINE))
    for name, quantity in TAKEOVER_TIMES.items():
        yield Figure(f"takeover of {count:,} znodes", quantity, "time", float(medians[name]), "s")

    snapshot = lab.directory / "snapshot.db"
    with lab.running("etcd") as etcd:
        yield Figure(f"{count:,} keys", "etcd loads them through its API", "time", etcd.fill(count)["load_seconds"], "s")
        endpoint = f"--endpoints=127.0.0.1:{etcd.members[0].client_port}"
        subprocess.run([lab.etcd.with_name("etcdctl"), endpoint, "snapshot", "save", snapshot], check=True, stdout=sys.stderr)
    began = time.monotonic()
    subprocess.run([conclaved, "import", snapshot, lab.directory / "imported"], check=True, stdout=sys.stderr)
    yield Figure(f"{count:,} keys", "Conclave imports its snapshot", "time", time.monotonic() - began, "s")
