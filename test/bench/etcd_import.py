#!/usr/bin/python3
"""Loads keys into a real etcd through its API, imports a snapshot of it, and prints both times. The goal for the import
is a quarter of the time of the load. Nothing else should run on the machine."""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "interop" / "etcd"))

from etcd_servers import Etcd  # noqa: E402


def seconds_of(*command: object) -> float:
    begun = time.monotonic()
    subprocess.run([str(each) for each in command], check=True, stdout=sys.stderr, env=dict(os.environ, ETCDCTL_API="3"))
    return time.monotonic() - begun


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=Path, default=Path("build/release/bin"),
                        help="folder of conclaved, conclaved-tools and conclave-bench (default: %(default)s)")
    parser.add_argument("--keys", type=int, default=1_000_000, help="with values of 100 bytes (default: %(default)s)")
    settings = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch:
        snapshot = Path(scratch, "snapshot.db")
        with Etcd(scratch) as etcd:
            load = seconds_of(settings.programs / "conclave-bench", "--operation=etcd-load", f"--nodes={settings.keys}",
                              f"--servers={etcd.connect_string}", "--payload=100", "--connections=16", "--pipeline=64")
            seconds_of("etcdctl", f"--endpoints={etcd.url}", "snapshot", "save", snapshot)
        imported = seconds_of(settings.programs / "conclaved", "import", snapshot, Path(scratch, "data"))
    print(f"{settings.keys:,} keys: etcd loads them in {load:.1f} s, the import takes {imported:.1f} s, "
          f"{imported / load:.0%} of that (goal: at most 25%)")


if __name__ == "__main__":
    main()
