#!/usr/bin/python3
"""Measures SASL logins, and their effect on the writes of another client: logins.py CONCLAVED BENCH_LOGINS

Starts a KDC and servers of its own. A server gets one core, and the clients get the others. Each login includes a new
connection and the handshake that resumes a session; the rows with the login "none" show the share of these two.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "integration"))

import realms  # noqa: E402
from harness import servers  # noqa: E402

UNLIMITED = 1_000_000


def cpu_us(pid: int) -> float:
    return sum(int(each.read_text().split()[0]) for each in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1000


def measure(given: argparse.Namespace, jaas: Path, mechanism: str, rate: int) -> str:
    cores = sorted(os.sched_getaffinity(0))
    os.sched_setaffinity(0, cores[:1])
    with servers.Conclave(given.conclaved, jaas.parent, {realms.JAAS_KEY: jaas, "ioThreads": 0}) as server:
        os.sched_setaffinity(0, cores[1:] or cores)
        before = cpu_us(server.process.pid)
        output = subprocess.check_output([given.bench, server.connect_string, mechanism, str(rate), str(given.seconds)])
        load = (cpu_us(server.process.pid) - before) / (given.seconds * 1e6)
    os.sched_setaffinity(0, cores)
    count, latency_us = map(int, output.split())
    return f"| {mechanism} | {'no limit' if rate == UNLIMITED else rate} | {count // given.seconds} | {load:.0%} | {latency_us} |"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("conclaved")
    parser.add_argument("bench")
    parser.add_argument("--seconds", type=int, default=8, help="of each of the six rows")
    parser.add_argument("--rate", type=int, default=4000)
    given = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch, realms.Realm(scratch) as realm:
        realms.run_tool("kinit", "-k", "-t", realm.add("alice"), "alice")
        passwords, tickets = Path(scratch, "passwords.conf"), Path(scratch, "tickets.conf")
        passwords.write_text(realms.section("Server", realms.DIGEST, user_bob="secret"))
        tickets.write_text(realms.section("Server", realms.KERBEROS, useKeyTab="true", keyTab=realm.add(realms.SERVICE),
                                          principal=realms.SERVICE))
        realms.run_tool("kvno", realms.SERVICE)
        print("| login | reconnects/s asked | reached | server CPU | write p99, µs |\n| --- | --- | --- | --- | --- |")
        for rate in (0, given.rate):
            print(measure(given, passwords, "none", rate), flush=True)
        for jaas, mechanism in ((passwords, "password"), (tickets, "kerberos")):
            for rate in (given.rate, UNLIMITED):
                print(measure(given, jaas, mechanism, rate), flush=True)


if __name__ == "__main__":
    main()
