#!/usr/bin/python3
"""Finds kubeadm and kube-apiserver. Run as a program, it installs conda-forge's package of them if they are missing.

They stay in ~/.cache/conclave/kubernetes/VERSION. A test that needs them requires the CTest fixture `kubernetes-programs`.
Exits with 77, which ctest calls skipped, where micromamba is not installed.
"""

import sys
from pathlib import Path

from etcd_servers import SKIPPED

sys.path.append(str(Path(__file__).resolve().parents[1]))

from conda_packages import CACHE, install, is_installed  # noqa: E402

VERSION = "1.34.3"
FOLDER = CACHE / "kubernetes" / VERSION


def kubernetes_program(name):
    """The path of `kubeadm` or `kube-apiserver`. Without them the whole test ends as skipped: call it before unittest.main."""
    if not is_installed(FOLDER):
        print(f"skipped: Kubernetes {VERSION} is not in {FOLDER}: run {__file__}")
        sys.exit(SKIPPED)
    return str(FOLDER / "bin" / name)


def main():
    if install(FOLDER, f"kubernetes-server={VERSION}"):
        return 0
    print("skipped: micromamba is not installed")
    return SKIPPED


if __name__ == "__main__":
    sys.exit(main())
