#!/usr/bin/python3
"""The README's commands, the packages, clang and a new Boost work in a fresh Debian 13: debian_13_test.py PACKAGES

The root shares only the cache of the compiler with this machine. Needs root and Debian's mirror; exits with 77, which ctest
calls skipped, for another user.
"""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from harness import ROOT

CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "conclave" / "debian-13"
PACKAGES = None
ENTER = """set -e
mount -t proc none "$0/proc"
mount --rbind /dev "$0/dev"
mount --bind "$1" "$0/root/.cache"
mount --bind "$2" "$0/mnt"
exec chroot "$0" env HOME=/root PATH=/usr/sbin:/usr/bin bash -ec "$3"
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
# Without optimization, which would triple the time.
CLANG = """scripts/install-dependencies.sh build quick
CXX=clang++ cmake --preset dev -DCMAKE_UNITY_BUILD=ON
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
                               self.root, CACHE, PACKAGES, f"cd /conclave\n{script}"], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout[-20000:])
        return done.stdout

    def test_both_commands_of_the_readme_work_without_warnings(self):
        self.run_inside("scripts/install-dependencies.sh build")
        printed = self.run_inside(START, "--net") + self.run_inside("scripts/test.sh")
        self.assertEqual([line for line in printed.splitlines() if ": warning: " in line or "CMake Warning" in line], [])

    def test_clang_and_the_newest_boost_build_programs_that_serve(self):
        self.run_inside("apt-get update; apt-get install --yes --no-install-recommends clang libboost1.88-dev")
        self.run_inside(CLANG)

    def test_the_packages_of_this_system_install_and_run(self):
        self.run_inside("apt-get update; apt-get install --yes /mnt/conclave-{server,cli,etcd,zookeeper}_*.deb")
        self.run_inside("conclaved --check /etc/conclave/conclave.cfg; conclaved help backup; conclave --version; etcd --version")


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped: only root can enter another root directory")
        sys.exit(77)
    PACKAGES = sys.argv.pop(1)
    unittest.main()
