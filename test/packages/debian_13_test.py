#!/usr/bin/env python3
"""The README's commands, the packages, clang and a new Boost work in a fresh Debian 13: debian_13_test.py PACKAGES

The root gets g++, CMake and Python from conda-forge, and shares only the cache of the compiler with this machine. Needs root
and Debian's mirror; exits with 77, which ctest calls skipped, for another user or without micromamba.
"""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from harness import ROOT
from harness.system import conda_packages

CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "conclave" / "debian-13"
TOOLCHAIN = conda_packages.CACHE / "toolchain"
# The compiler has a folder of its own, because it would find the libraries that the other programs bring.
TOOLS = {"gcc-16": ["gxx_impl_linux-64=16"], "tools-1": ["cmake=4.4", "python=3.15"]}
PACKAGES = None
ENTER = """set -e
mount -t proc none "$0/proc"
mount --rbind /dev "$0/dev"
mount --bind "$1" "$0/root/.cache"
mount --bind "$2" "$0/mnt"
mkdir -p "$0/$4"
mount --bind -o ro "$4" "$0/$4"
exec chroot "$0" env HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin TOOLCHAIN="$4" bash -ec "$3"
"""
USE_TOOLCHAIN = r"""apt-get update; apt-get install --yes --no-install-recommends binutils libc6-dev
for name in cc c++; do
    printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$TOOLCHAIN/gcc-16/bin/x86_64-conda-linux-gnu-$name" >/usr/local/bin/$name
    chmod +x /usr/local/bin/$name
done
ln -s "$TOOLCHAIN"/tools-1/bin/{cmake,ctest,python3} /usr/local/bin
echo "$TOOLCHAIN/gcc-16/lib" >/etc/ld.so.conf.d/00-gcc.conf
ldconfig
"""
# The default ports are free in a network of its own. In CI, scripts/test.sh would compile everything again for that option.
START = """ip link set lo up
[ "${CI-}" != true ] || cmake --preset first-start -DCONCLAVE_WARNINGS_AS_ERRORS=ON
scripts/start.sh >start.log 2>&1 &
until grep -q 'The shell is ready' start.log; do
    kill -0 $! && ! grep 'could not be built' start.log || { cat start.log build/release/shell-build.log; exit 1; }
    sleep 1
done
build/release/bin/conclave create /greeting hello
build/release/bin/conclave backup /tmp/backup
kill $!
cat start.log build/release/shell-build.log
"""
# Without optimization, which would triple the time. Beside that g++, clang would find a linker that misses Debian's libraries.
CLANG = """scripts/install-dependencies.sh build quick
CXX=clang++-22 CXXFLAGS=--gcc-install-dir=$(dirname "$(c++ -print-libgcc-file-name)") \\
    LDFLAGS=--ld-path=/usr/bin/ld cmake --preset dev -DCMAKE_UNITY_BUILD=ON
cmake --build --preset dev --target conclaved{,-tools} conclave etcd conclave-examples zookeeper-files unit-{admin,etcd,net}
ctest --preset dev --no-tests=error --tests-regex '^(unit-(admin|etcd|net)|integration-(admin-keys|ensemble|released-output))$'
"""


class Debian13Test(unittest.TestCase):

    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())) / "root"
        subprocess.run(["mmdebstrap", "--quiet", "--variant=apt", "--include=git,iproute2", "trixie", self.root], check=True)
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        for each in (CACHE, self.root / "root/.cache", self.root / "conclave"):
            each.mkdir(parents=True, exist_ok=True)
        subprocess.run(["bash", "-ec", 'git ls-files -z --cached --others --exclude-standard | '
                        'tar --create --null --files-from=- | tar --extract --directory="$0"', self.root / "conclave"],
                       cwd=ROOT, check=True)

    def run_inside(self, script, *namespaces):
        done = subprocess.run(["unshare", "--mount", "--pid", "--fork", "--kill-child", *namespaces, "bash", "-c", ENTER,
                               self.root, CACHE, PACKAGES, f"cd /conclave\n{script}", TOOLCHAIN], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout[-20000:])
        return done.stdout

    def test_both_commands_of_the_readme_work_without_warnings(self):
        self.run_inside(USE_TOOLCHAIN + "scripts/install-dependencies.sh build")
        printed = self.run_inside(START, "--net") + self.run_inside("scripts/test.sh")
        self.assertEqual([line for line in printed.splitlines() if ": warning: " in line or "CMake Warning" in line], [])

    def test_clang_and_the_newest_boost_build_programs_that_serve(self):
        self.run_inside(USE_TOOLCHAIN + "apt-get install --yes --no-install-recommends clang-22 libboost1.88-dev")
        self.run_inside(CLANG)

    def test_the_packages_of_this_system_install_and_run(self):
        self.run_inside("apt-get update; apt-get install --yes /mnt/conclave-{server,cli,etcd,zookeeper}_*.deb")
        self.run_inside("conclaved --check /etc/conclave/conclave.cfg; conclaved help backup; conclave --version; etcd --version")


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped: only root can enter another root directory")
        sys.exit(77)
    if not all(conda_packages.install(TOOLCHAIN / name, *packages) for name, packages in TOOLS.items()):
        print("skipped: there is no micromamba")
        sys.exit(77)
    PACKAGES = sys.argv.pop(1)
    unittest.main()
