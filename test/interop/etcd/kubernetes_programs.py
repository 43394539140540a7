#!/usr/bin/python3
"""Finds kubeadm and kube-apiserver. Run as a program, it installs conda-forge's package of them if they are missing.

They stay in ~/.cache/conclave/kubernetes/VERSION. A test that needs them requires the CTest fixture `kubernetes-programs`.
Exits with 77, which ctest calls skipped, where micromamba is not installed.
"""

import fcntl
import shutil
import subprocess
import sys

from etcd_programs import CACHE
from etcd_servers import SKIPPED

VERSION = "1.34.3"
FOLDER = CACHE / "kubernetes" / VERSION
COMPLETE = FOLDER / "complete"


def kubernetes_program(name):
    """The path of `kubeadm` or `kube-apiserver`. Without them the whole test ends as skipped: call it before unittest.main."""
    if not COMPLETE.exists():
        print(f"skipped: Kubernetes {VERSION} is not in {FOLDER}: run {__file__}")
        sys.exit(SKIPPED)
    return str(FOLDER / "bin" / name)


def main():
    FOLDER.parent.mkdir(parents=True, exist_ok=True)
    with open(FOLDER.parent / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another checkout may be installing them
        if COMPLETE.exists():
            return 0
        if shutil.which("micromamba") is None:
            print("skipped: micromamba is not installed")
            return SKIPPED
        shutil.rmtree(FOLDER, ignore_errors=True)  # left by an interrupted installation
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", FOLDER, "--override-channels",
                        "--channel", "conda-forge", f"kubernetes-server={VERSION}"], check=True)
        COMPLETE.touch()
    return 0


if __name__ == "__main__":
    sys.exit(main())
