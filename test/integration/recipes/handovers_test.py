"""No job overlaps with the next owner of its lock, whatever happens to its own: handovers_test.py SERVER PROGRAMS SCRATCH

Every process of a job inherits a lock on a file, so the next job sees at once if any of them is left.
CONCLAVE_HANDOVERS sets the number of handovers.
"""

import os
import random
import select
import signal
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import programs, testbed
from harness.ensembles import Ensemble, pause, resume
from harness.etcd.key_clients import open_port
from harness.faults.networks import Network
from passage import Passage

TIMEOUT_MS = 4000
LANE_COUNT = 20
# A script of two steps, whose first step is slow to stop, beside a process that has left the session.
JOB = """exec 9>"$1"; flock -n 9 && state=running || state=overlap
(setsid sleep 1000 &)
sh -c "trap 'sleep $2; exit' TERM; (echo $state; exec sleep 1000) & wait"
sleep 1000"""


class Contender:
    """A shell or a program with the library. It reaches one server through a passage that the test can close."""

    def __init__(self, kind, node, path, file, stop_s=0.2, timeout_ms=TIMEOUT_MS, others=()):
        self.passage = Passage(node.settings["etcd.clientPort"] if kind == "keys" else node.port)
        through = f"127.0.0.1:{self.passage.port}"
        servers = ",".join((through, *(each.connect_string for each in others)))
        if kind == "library":
            words = [programs.program_path("recipes-worker"), servers, str(timeout_ms), path, file]
        else:
            where = ["-s", node.connect_string, "--etcd", through] if kind == "keys" else ["-s", servers]
            words = [programs.program_path("conclave"), *where, "--timeout", str(timeout_ms), "--connect-timeout", "60000",
                     "lock", *(["-kv"] if kind == "keys" else []), path, "--", "sh", "-c", JOB, "job", file, str(stop_s)]
        self.kind = kind
        self.ends_on_sigterm = kind == "library" or stop_s < 1
        self.errors = tempfile.TemporaryFile("a+")
        self.process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=self.errors, text=True)

    def __str__(self):
        self.errors.seek(0)
        return f"{self.kind} (exit code {self.process.poll()}, output {self.errors.read()!r})"

    def state(self):
        has_begun = select.select([self.process.stdout], [], [], testbed.WAIT_S)[0]
        return self.process.stdout.readline().strip() if has_begun else ""

    def suffer(self, fault):
        if fault == "partition":
            self.passage.close()
        else:
            self.process.send_signal(getattr(signal, fault))

    def end(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()
        self.errors.close()
        self.passage.close()


class Handovers(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.scratch = self.enterContext(tempfile.TemporaryDirectory(dir=programs.SCRATCH))
        self.has_keys = programs.SERVER != "zookeeper"

    def ensemble(self):
        made = Ensemble.of_program(self, programs.SERVER, self.scratch, {"tickTime": 1000, "syncLimit": 15, "maxClientCnxns": 0})
        if self.has_keys:
            open_port(*made.nodes)
        return made

    def contender(self, kind, node, lane, **options):
        return Contender(kind, node, f"/lane-{lane}", f"{self.scratch}/lane-{lane}", **options)

    def run_lane(self, nodes, lane, count, seed):
        """Returns what was done before each job that did not begin alone."""
        chance = random.Random(f"{seed} {lane}")
        kinds = ["keys"] if self.has_keys and lane % 3 == 0 else ["nodes", "library"]
        problems = []

        def enter():
            return self.contender(chance.choice(kinds), chance.choice(nodes), lane, stop_s=chance.choice([0.2, 1000]))

        owner = enter()
        try:
            self.assertEqual(owner.state(), "running")
            for _ in range(count):
                # Only fencing can cover a paused program, but the job of a paused shell has a keeper.
                fault = chance.choice(["SIGKILL", "partition", *["SIGTERM"] * owner.ends_on_sigterm,
                                       *["SIGSTOP"] * (owner.kind != "library")])
                previous, owner = owner, enter()
                previous.suffer(fault)
                if (state := owner.state()) != "running":
                    problems.append(f"lane {lane}: {state or 'no job'} for {owner} after {fault} of {previous}")
                previous.end()
        finally:
            owner.end()
        return problems

    def test_kills_partitions_and_expiries(self):
        nodes, seed = self.ensemble().start().nodes, testbed.seed()
        count = int(os.environ.get("CONCLAVE_HANDOVERS", "60")) // LANE_COUNT
        with ThreadPoolExecutor(LANE_COUNT) as threads:
            lanes = list(threads.map(lambda lane: self.run_lane(nodes, lane, count, seed), range(LANE_COUNT)))
        self.assertEqual("\n".join(problem for each in lanes for problem in each), "")

    def test_a_frozen_follower_costs_no_lock(self):
        ensemble = self.ensemble().start()
        frozen = ensemble.followers()[0]
        others = [each for each in ensemble.nodes if each is not frozen]
        owners = [self.contender(("nodes", "library")[lane % 2], frozen, lane, timeout_ms=9000, others=others)
                  for lane in range(90)]
        for each in owners:
            self.addCleanup(each.end)
        self.assertEqual({each.state() for each in owners}, {"running"})
        # This owner knows no other server. When its lock is free, the others have outlived their timeout.
        stranded = self.contender("library", frozen, "stranded", timeout_ms=10000)
        self.addCleanup(stranded.end)
        stranded.state()
        pause(frozen)
        self.addCleanup(resume, frozen)
        successor = self.contender("library", others[0], "stranded")
        self.addCleanup(successor.end)
        self.assertEqual(successor.state(), "running")
        self.assertEqual([each.kind for each in owners if each.process.poll() is not None], [])

    def test_an_owner_is_cut_off_together_with_its_server(self):
        self.check_cut_off(lambda ensemble: ensemble.followers()[0], Network.isolate)

    def test_an_owner_stays_with_a_deposed_leader(self):
        """ZooKeeper's old leader answers `sync` until `syncLimit` has passed."""
        self.check_cut_off(Ensemble.leader, Network.abandon)

    def check_cut_off(self, choose, cut_off):
        ensemble = self.ensemble()
        ensemble.divide(self)
        victim = choose(ensemble.start())
        kinds = ["nodes", "library", *["keys"] * self.has_keys]
        owners = [self.contender(kind, victim, kind, stop_s=1000) for kind in kinds]
        for each in owners:
            self.addCleanup(each.end)
            self.assertEqual(each.state(), "running")
        cut_off(ensemble.network, ensemble.index(victim))
        leader = ensemble.leader(besides=[victim])
        successors = [self.contender(kind, leader, kind) for kind in kinds]
        for each in successors:
            self.addCleanup(each.end)
        self.assertEqual([each.state() for each in successors], ["running"] * len(kinds))


if __name__ == "__main__":
    programs.main()
