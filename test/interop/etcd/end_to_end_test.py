#!/usr/bin/env python3
"""etcd's own end-to-end tests, with the program `etcd`: end_to_end_test.py PROGRAM SCRATCH [PATTERN]

PROGRAM is the path of a program named etcd: Conclave's, or the real one to check the tests themselves. PATTERN selects tests
by their names. Each test of the packages `e2e` and `common` must pass, unless end_to_end_results.toml lists it with a reason;
a listed test must end as the list says. The output of each test stays in SCRATCH/logs.

The tests use fixed ports, so each one runs in its own network namespace. Exits with 77, which ctest calls skipped, without Go
or without the right to make a namespace.
"""

import collections
import os
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
from concurrent.futures import ThreadPoolExecutor
from itertools import filterfalse
from pathlib import Path

from harness.ensembles import compiled
from harness.etcd.etcd_programs import etcd_program
from harness.etcd.etcd_servers import SKIPPED
from harness.etcd.go_programs import SOURCES, compile_go, explain_missing

MODULE = "go.etcd.io/etcd/tests/v3"
PACKAGES = ("e2e", "common")
# The namespace of processes ends the servers that a failed test leaves behind.
ISOLATED = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", 'ip link set lo up && "$@"', "sh"]
PARALLEL_COUNT = 4  # most of the time of a test is waiting
RUN_ALONE = re.compile("WatchDelay|_Large$")  # they measure delays, or start 1,000 processes
# TestPeerStreamReadTimeout cuts off the follower. That is the first member, because the higher id wins the first election.
CUTS_FIRST_MEMBER_OFF = re.compile("Test(HTTP(Health|LivezReadyz)Handler|PeerStreamReadTimeout)$")
TIMEOUT_S = 600
FAILURE_TIMEOUT_S = 120  # some of the tests that fail wait for a line in the log without end
RESULT_LINE = re.compile(r"^\s*--- (PASS|FAIL|SKIP): (\S+) \(", re.MULTILINE)


def prepare(program, scratch):
    """Lays SCRATCH out as etcd's repository, where the tests look for programs and certificates. Returns their names."""
    for name in ("bin", "tests"):
        shutil.rmtree(scratch / name, ignore_errors=True)
    for name in ("bin", "tests", "logs"):
        (scratch / name).mkdir(parents=True, exist_ok=True)
    for each in (program, etcd_program("etcdctl"), etcd_program("etcdutl")):
        (scratch / "bin" / os.path.basename(each)).symlink_to(each)
    module = subprocess.check_output(["go", "list", "-m", "-f", "{{.Dir}}", MODULE], cwd=SOURCES, text=True).strip()
    (scratch / "tests/fixtures").symlink_to(Path(module, "fixtures"))
    names = []
    for package in PACKAGES:
        compile_go(["test", "-c", "-tags=e2e"], f"{MODULE}/{package}", scratch / package)
        listed = subprocess.check_output([scratch / package, "-test.list=^Test"], text=True)
        names += [f"{package}.{each}" for each in listed.split()]
    return names


def wrap_for_partition(programs, folder):
    """Returns a copy of `programs` with which the first member cannot dial the proxies before the two other members.

    etcd's tests cut a member off only at its own proxy. Here either side may dial a link, which would then outlast the cut.
    """
    wrapper = shutil.copytree(programs, Path(folder, "bin"), symlinks=True) / "etcd"
    wrapper.unlink()
    wrapper.write_text(f"""#!/bin/sh
        case "$1" in --name=*-test-0) export LD_PRELOAD='{compiled("redirect_connections.c", folder)}' ;; esac
        CONCLAVE_REDIRECTED_PORTS=20008:1,20013:1 exec '{programs}/etcd' "$@"
        """)
    wrapper.chmod(0o755)
    return wrapper.parent


def run_test(name, scratch, timeout_s):
    """Returns "passes", "fails" or "skips", and the names of the cases that failed."""
    package, test = name.split(".")
    log = scratch / "logs" / name
    environment = {key: value for key, value in os.environ.items() if not re.match(r"ETCD|.*_proxy$", key, re.IGNORECASE)}
    with tempfile.TemporaryDirectory(dir=scratch / "tests") as folder, tempfile.TemporaryDirectory() as data, \
            open(log, "wb") as output:
        command = [*ISOLATED, scratch / package, "-test.v", f"-test.run=^{test}$", f"-test.timeout={timeout_s}s"]
        if CUTS_FIRST_MEMBER_OFF.search(name):
            command.append(f"-bin-dir={wrap_for_partition(scratch / 'bin', folder)}")
        # Not the exit code: it is also 1 if a goroutine of the test still waits for a server that is stopping.
        subprocess.run(command, cwd=folder, env={**environment, "TMPDIR": data, "EXPECT_DEBUG": "1"},
                       stdin=subprocess.DEVNULL, stdout=output, stderr=output, check=False)
    results = {test: "FAIL"} | {case: result for result, case in RESULT_LINE.findall(log.read_text(errors="replace"))}
    leaves = {case: result for case, result in results.items() if not any(each.startswith(case + "/") for each in results)}
    if results[test] == "FAIL":
        return "fails", [case for case, result in leaves.items() if result == "FAIL"] or [test]
    return "passes" if "PASS" in leaves.values() else "skips", []  # Go lets a test pass whose cases were all skipped


def listed_results():
    listed = tomllib.loads(Path(__file__).with_name("end_to_end_results.toml").read_text())
    return {name: (result, group) for result, groups in listed.items() for group in groups for name in group["tests"]}


def check_test(name, scratch, listed):
    """Returns the result, and the differences from the list."""
    expected, group = listed.get(name, ("passes", {"sign": ""}))
    cases = group.get("cases", "")
    result, failed = run_test(name, scratch, FAILURE_TIMEOUT_S if expected == "fails" and not cases else TIMEOUT_S)
    print(f"{name} {result}\n", end="", flush=True)
    if result != expected:
        return result, [f"{name} {result}, but the list says that it {expected}"]
    if not re.search(group["sign"], (scratch / "logs" / name).read_text(errors="replace")):
        return result, [f"{name} {result} for another reason than the listed one"]
    return result, [f"{each} fails, and is not listed" for each in failed if not re.search(cases, each)]


def main(program, scratch, pattern=""):
    missing = explain_missing()
    if not missing and subprocess.run([*ISOLATED, "true"], check=False).returncode != 0:
        missing = "this system does not let the test make a network namespace"
    if missing:
        print(f"skipped: {missing}")
        return SKIPPED
    scratch = Path(scratch).resolve()
    names, listed = prepare(os.path.abspath(program), scratch), listed_results()
    problems = [f"{each} is listed, but does not exist" for each in listed if each not in names]
    names = [each for each in names if re.search(pattern, each)]
    with ThreadPoolExecutor(PARALLEL_COUNT) as pool:
        ends = list(pool.map(lambda name: check_test(name, scratch, listed), filterfalse(RUN_ALONE.search, names)))
    ends += [check_test(name, scratch, listed) for name in filter(RUN_ALONE.search, names)]
    counts = collections.Counter(result for result, _ in ends)
    problems += [each for _, differences in ends for each in differences]
    print(f"{counts['passes']} pass, {counts['fails']} fail, {counts['skips']} leave themselves out", *problems, sep="\n")
    return 1 if problems or not names else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) in (3, 4) else __doc__)
