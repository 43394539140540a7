#!/usr/bin/env python3
"""scripts/release.sh makes the same files twice, from the last commit: release_test.py

Both runs take the compiler's results from this machine's cache, so the test covers all but the compiler itself.
"""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import ROOT

PROGRAMS = ("cli", "etcd", "server", "zookeeper")
FOR_EACH_PROCESSOR = ("conclave-linux-{}.tar.gz", "conclave-image-{}.tar", "conclave-etcd-image-{}.tar")


class ReleaseTest(unittest.TestCase):
    maxDiff = None

    def clone(self):
        clone = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)
        return clone

    def checksums_of_a_release(self, umask, **variables):
        clone = self.clone()
        cache = subprocess.check_output(["ccache", "--get-config", "cache_dir"], text=True).strip()
        subprocess.run([clone / "scripts/release.sh"], umask=umask, check=True,
                       env={**os.environ, **variables, "CONCLAVE_RELEASE_CACHE": cache})
        subprocess.run(["sha256sum", "--check", "--quiet", "SHA256SUMS"], cwd=clone / "build/dist", check=True)
        return (clone / "build/dist/SHA256SUMS").read_text().splitlines()

    def refusal(self, clone, *arguments):
        done = subprocess.run([clone / "scripts/release.sh", *arguments], stderr=subprocess.PIPE, text=True, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        return done.stderr

    def test_another_directory_time_and_environment_give_the_same_bytes(self):
        first = self.checksums_of_a_release(0o022)
        self.assertCountEqual([re.sub(r"[-_]\d[^-_]*", "", line.split()[1]) for line in first], [
            "libconclave-dev_amd64.deb", "libconclave-dev-dbgsym_amd64.deb",
            *(f"conclave-{name}{kind}_amd64.deb" for name in PROGRAMS for kind in ("", "-dbgsym")),
            *(name.format(processor) for name in FOR_EACH_PROCESSOR for processor in ("amd64", "arm64"))])
        self.assertEqual(self.checksums_of_a_release(0o077, TZ="XYZ-14", LC_ALL="C", CXXFLAGS="-march=native"), first)

    def test_changes_that_are_not_committed_are_refused(self):
        clone = self.clone()
        (clone / "server/new.cpp").touch()
        self.assertIn("server/new.cpp", self.refusal(clone))

    def test_an_existing_directory_is_refused(self):
        clone = self.clone()
        self.assertIn("docs exists", self.refusal(clone, clone / "docs"))


if __name__ == "__main__":
    unittest.main()
