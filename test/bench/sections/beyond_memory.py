"""Conclave with four times as many znodes as fit into its memory."""

import concurrent.futures
import contextlib
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator

from comparison.ensembles import Member, path_of_last_node
from comparison.figures import ZNODES, Figure
from comparison.heaps import largest_heaps_kb
from comparison.lab import FLOOD, Lab, Report, seconds_to_serve
from comparison.memory_limit import memory_limit
from fairness.systems import epoch_of

NODE_COUNT = 10_000_000
MEMORY_SIZE = 512 << 20
MEMORY_SIZE_MAX = 4 << 30
HOT = ("--operation", "get", "--nodes", 1000, "--connections", 1, "--pipeline", 1)


class Trial:
    """Each server and each tool has a memory limit of its own."""

    def __init__(self, lab: Lab, stack: contextlib.ExitStack) -> None:
        self.lab = lab
        self.count = lab.scaled(NODE_COUNT)
        self.memory_size = min(max(MEMORY_SIZE, lab.scaled(MEMORY_SIZE)), MEMORY_SIZE_MAX)
        self.tool_limit, *self.limits = (stack.enter_context(memory_limit(each, self.memory_size)) for each in ("tool", "1", "2"))
        self.servers = stack.enter_context(lab.running(ZNODES))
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

    def load(self) -> Iterator[Figure]:
        self.configure()
        seconds_to_serve(self.servers, self.first, "/")
        subject = f"{self.count:,} znodes in {self.memory_size >> 20:,} MiB"
        with largest_heaps_kb(self.first.process.pid) as heaps:
            self.servers.fill(self.count)
            yield Figure(subject, "data file", ZNODES, next(self.first.directory.rglob("data.mdb")).stat().st_size / 2**20, "MiB")
            for quantity, operation in (("uniform reads", "get"), ("uniform writes", "set")):
                rate = self.lab.median(lambda: self.uniform(operation))["operations_per_second"]
                yield Figure(subject, quantity, ZNODES, rate, "/s")
        yield Figure(subject, "largest heap", ZNODES, max(heaps.values()) / 1024, "MiB")
        yield Figure(subject, "first answer after `kill -9`", ZNODES, self.lab.median(self.restart)["seconds"], "s")

    def restart(self) -> Report:
        self.uniform("set")
        self.first.end(signal.SIGKILL)
        return {"seconds": seconds_to_serve(self.servers, self.first, path_of_last_node(self.count))}

    def run_tool(self, name: str, *arguments: object) -> Iterator[Figure]:
        began = time.monotonic()
        command = [*self.tool_limit, self.servers.program, name, *map(str, arguments)]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as tool, largest_heaps_kb(tool.pid) as heaps:
            if tool.wait() != 0:
                raise SystemExit(f"conclaved {name} ended with exit code {tool.returncode}")
        yield Figure(f"`conclaved {name}`", "time", ZNODES, time.monotonic() - began, "s")
        yield Figure(f"`conclaved {name}`", "largest heap", ZNODES, heaps[tool.pid] / 1024, "MiB")

    def tools(self) -> Iterator[Figure]:
        backup, data = self.lab.directory / "backup", self.first.directory / "data"
        address = f"127.0.0.1:{self.first.admin_port}"
        yield from self.run_tool("backup", "--admin", address, "--token-file", data / "admin-token", backup)
        shutil.rmtree(backup)
        self.first.end(signal.SIGTERM)
        yield from self.run_tool("doctor", data)

    def add_follower(self) -> Figure:
        second = Member(2, self.servers.directory / "2")
        self.servers.members.append(second)
        self.configure()
        self.first.launch()
        seconds = seconds_to_serve(self.servers, second, path_of_last_node(self.count))
        return Figure("an empty second server", "first answer", ZNODES, seconds, "s")

    def hot_beside_cold(self) -> Report:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            cold = pool.submit(self.uniform, "get")
            hot = self.run(*HOT)
            cold.result()
        return hot

    def hot_client(self) -> Iterator[Figure]:
        subject, epoch = "a client of the leader reads 1,000 hot nodes", epoch_of(self.servers)
        for quantity, run in (("p99", lambda: self.run(*HOT)), ("beside uniform reads", self.hot_beside_cold)):
            yield Figure(subject, quantity, ZNODES, self.lab.median(run)["latency_us_p99"] / 1000, "ms")
        yield Figure(subject, "elections meanwhile", ZNODES, epoch_of(self.servers) - epoch, "")


def measure(lab: Lab) -> Iterator[Figure]:
    with contextlib.ExitStack() as stack:
        trial = Trial(lab, stack)
        yield from trial.load()
        yield from trial.tools()
        yield trial.add_follower()
        yield from trial.hot_client()
