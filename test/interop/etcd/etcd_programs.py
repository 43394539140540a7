#!/usr/bin/python3
"""Finds etcd, etcdctl and etcdutl of the version in go/go.mod. Run as a program, it builds those that are missing.

They stay in ~/.cache/conclave/etcd/VERSION. A test that needs them requires the CTest fixture `etcd-programs`.
Exits with 77, which ctest calls skipped, where Go is not installed or the modules cannot be fetched.
"""

import fcntl
import os
import re
import sys
from pathlib import Path

from etcd_servers import SKIPPED
from go_test import SOURCES, compile_go, explain_missing

PACKAGES = {"etcd": "go.etcd.io/etcd/server/v3", "etcdctl": "go.etcd.io/etcd/etcdctl/v3", "etcdutl": "go.etcd.io/etcd/etcdutl/v3"}

with open(os.path.join(SOURCES, "go.mod"), encoding="utf-8") as module:
    VERSION = re.search(rf"{PACKAGES['etcd']} v(\S+)", module.read())[1]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "conclave")
FOLDER = CACHE / "etcd" / VERSION


def missing_programs():
    return [name for name in PACKAGES if not os.access(os.path.join(FOLDER, name), os.X_OK)]


def etcd_program(name):
    """The path of `etcd`, `etcdctl` or `etcdutl`. Without them the whole test ends as skipped: call it before unittest.main."""
    if missing_programs():
        print(f"skipped: etcd {VERSION} is not in {FOLDER}: run {os.path.abspath(__file__)}")
        sys.exit(SKIPPED)
    return os.path.join(FOLDER, name)


def main():
    os.makedirs(FOLDER, exist_ok=True)
    with open(os.path.join(FOLDER, "lock"), "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another checkout may be building them
        reason = missing_programs() and explain_missing()
        if reason:
            print(f"skipped: {reason}")
            return SKIPPED
        for name in missing_programs():
            path = os.path.join(FOLDER, name)
            compile_go(["build"], PACKAGES[name], f"{path}.new")
            os.rename(f"{path}.new", path)  # last, so that it shows a complete build
    return 0


if __name__ == "__main__":
    sys.exit(main())
