"""Conclave with four times as many znodes or keys as fit into its memory.

Each server and tool runs in a cgroup whose limit includes the page cache. The writes are too few to include the merging of
sorted runs. With --scale 10, the test needs about 90 GB of disk space.
"""

import concurrent.futures
import contextlib
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator

from comparison.ensembles import Member, Site, path_of_last_node
from comparison.etcd_servers import ConclaveForEtcdClients
from comparison.figures import KEYS, ZNODES, Figure
from comparison.heaps import largest_heaps_kb
from comparison.lab import FLOOD, Lab, Report, seconds_to_serve
from comparison.memory_limit import memory_limit
from fairness.systems import epoch_of

NODE_COUNT = 10_000_000
MEMORY_SIZE = 512 << 20
MEMORY_SIZE_MAX = 4 << 30
HOT = ("--nodes", 1000, "--connections", 1, "--pipeline", 1)


class Trial:
    """Each server and each tool has a memory limit of its own."""

    def __init__(self, lab: Lab, system: str, stack: contextlib.ExitStack) -> None:
        self.lab = lab
        self.system = system
        self.count = lab.scaled(NODE_COUNT)
        self.memory_size = min(max(MEMORY_SIZE, lab.scaled(MEMORY_SIZE)), MEMORY_SIZE_MAX)
        self.tool_limit, *self.limits = (stack.enter_context(memory_limit(each, self.memory_size)) for each in ("tool", "1", "2"))
        self.servers = stack.enter_context(lab.running(system))
        if isinstance(self.servers, ConclaveForEtcdClients):
            self.servers.quota = -1
        self.first = self.servers.members[0]

    def configure(self) -> None:
        self.first.end(signal.SIGTERM)
        for member, limit in zip(self.servers.members, self.limits):
            (member.directory / "data").mkdir(parents=True, exist_ok=True)
            self.servers.configure(member)
            member.command = [*limit, *member.command]

    def run(self, *arguments: object) -> Report:
        return self.servers.run("--skip-load", "--warm-up", 1, "--seconds", self.lab.seconds, *arguments, members=[self.first])

    def uniform(self, operation: str) -> Report:
        return self.run("--operation", operation, *FLOOD, "--nodes", self.count)

    def hot(self) -> Report:
        return self.run("--operation", self.servers.read_operation, *HOT)

    def load(self) -> Iterator[Figure]:
        self.configure()
        seconds_to_serve(self.servers, self.first, "/ready")
        subject = f"{self.count:,} in {self.memory_size >> 20:,} MiB"
        with largest_heaps_kb(self.first.process.pid) as heaps:
            self.servers.fill(self.count)
            file = next(self.first.directory.rglob("data.mdb"))
            yield Figure(subject, "data file", self.system, file.stat().st_size / 2**20, "MiB")
            for kind, operation in (("reads", self.servers.read_operation), ("writes", self.servers.write_operation)):
                rate = self.lab.median(lambda: self.uniform(operation))["operations_per_second"]
                yield Figure(subject, f"uniform {kind}", self.system, rate, "/s")
        yield Figure(subject, "largest heap", self.system, max(heaps.values()) / 1024, "MiB")
        yield Figure(subject, "first answer after `kill -9`", self.system, self.lab.median(self.restart)["seconds"], "s")

    def restart(self) -> Report:
        self.uniform(self.servers.write_operation)
        self.first.end(signal.SIGKILL)
        return {"seconds": seconds_to_serve(self.servers, self.first, path_of_last_node(self.count))}

    def run_tool(self, name: str, *arguments: object) -> Iterator[Figure]:
        began = time.monotonic()
        command = [*self.tool_limit, self.servers.program, name, *map(str, arguments)]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as tool, largest_heaps_kb(tool.pid) as heaps:
            if tool.wait() != 0:
                raise SystemExit(f"conclaved {name} ended with exit code {tool.returncode}")
        yield Figure(f"`conclaved {name}`", "time", self.system, time.monotonic() - began, "s")
        yield Figure(f"`conclaved {name}`", "largest heap", self.system, heaps[tool.pid] / 1024, "MiB")

    def tools(self) -> Iterator[Figure]:
        backup, data = self.lab.directory / "backup", self.first.directory / "data"
        address = f"127.0.0.1:{self.first.admin_port}"
        yield from self.run_tool("backup", "--admin", address, "--token-file", data / "admin-token", backup)
        shutil.rmtree(backup)
        self.first.end(signal.SIGTERM)
        yield from self.run_tool("doctor", data)

    def add_follower(self) -> Figure:
        second = Member(2, self.servers.directory / "2", Site())
        self.servers.members.append(second)
        self.configure()
        self.first.launch()
        seconds = seconds_to_serve(self.servers, second, path_of_last_node(self.count))
        return Figure("an empty second server", "first answer", self.system, seconds, "s")

    def hot_beside_cold(self) -> Report:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            cold = pool.submit(self.uniform, self.servers.read_operation)
            hot = self.hot()
            cold.result()
        return hot

    def hot_client(self) -> Iterator[Figure]:
        subject, epoch = "a client of the leader reads 1,000 hot entries", epoch_of(self.servers)
        for quantity, run in (("p99", self.hot), ("beside uniform reads", self.hot_beside_cold)):
            yield Figure(subject, quantity, self.system, self.lab.median(run)["latency_us_p99"] / 1000, "ms")
        yield Figure(subject, "elections meanwhile", self.system, epoch_of(self.servers) - epoch, "")


def measure(lab: Lab) -> Iterator[Figure]:
    for system in (ZNODES, KEYS):
        with contextlib.ExitStack() as stack:
            trial = Trial(lab, system, stack)
            yield from trial.load()
            yield from trial.tools()
            yield trial.add_follower()
            yield from trial.hot_client()
