#!/usr/bin/python3
"""Measures Conclave with more znodes than fit into memory, and prints a line for each figure. Run it from the top of the
repository under the memory limit in question, such as `systemd-run --scope -p MemoryMax=4G`. The default size needs 45 GB of
disk."""

import argparse
import asyncio
import concurrent.futures
import contextlib
import pathlib
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator

from comparison import clients
from comparison.arguments import add_common, names
from comparison.bench import Bench
from comparison.ensembles import ConclaveEnsemble, Member, path_of_last_node
from comparison.heaps import largest_heaps_kb
from comparison.measurements import median_of

MANY = ("--connections", "64", "--pipeline", "16")
HOT = ("--operation", "get", "--nodes", "1000", "--connections", "1", "--pipeline", "1")
PATIENCE_S = 3600


@contextlib.contextmanager
def reporting(what: str, *pids: int) -> Iterator[None]:
    """Prints how long the block took, and the largest heap of each process meanwhile."""
    began = time.monotonic()
    with largest_heaps_kb(*pids) as largest:
        yield
    heaps = "".join(f", largest heap {size / 1024:.0f} MB" for size in largest.values())
    print(f"{what}: {time.monotonic() - began:.2f} s{heaps}", flush=True)


class Trial:
    """The steps. Each one begins and ends with the first server running."""

    def __init__(self, settings: argparse.Namespace) -> None:
        self.settings = settings
        self.directory = pathlib.Path(settings.directory) / "conclave-beyond-memory"
        self.servers = ConclaveEnsemble(Bench(settings.bench), self.directory, settings.conclaved)
        self.first = Member(1, self.directory / "1")
        self.servers.members = [self.first]
        self.all_nodes = ("--nodes", str(settings.nodes))

    def start(self) -> None:
        for member in self.servers.members:
            (member.directory / "data").mkdir(parents=True, exist_ok=True)
            self.servers.configure(member)
            member.launch()

    def await_last_node(self, member: Member) -> None:
        async def read() -> None:
            client = await clients.ZooKeeperSession.open(member.client_port)
            try:
                await client.read(path_of_last_node(self.settings.nodes))
            finally:
                client.close()

        give_up_at = time.monotonic() + PATIENCE_S
        while member.is_running() and time.monotonic() < give_up_at:
            try:
                return asyncio.run(asyncio.wait_for(read(), 2))
            except (OSError, asyncio.TimeoutError):
                time.sleep(0.02)
        raise SystemExit(f"server {member.number} does not serve the last node, see {member.directory}/output.log")

    def run(self, *arguments: str) -> dict[str, float]:
        timed = ("--warm-up", str(self.settings.warm_up), "--seconds", str(self.settings.seconds))
        return median_of([self.servers.run("--skip-load", *timed, *arguments) for _ in range(self.settings.repeat)])

    def run_tool(self, *arguments: str) -> None:
        with subprocess.Popen([self.servers.program, *arguments], stdout=subprocess.DEVNULL) as tool:
            with reporting(arguments[0], tool.pid, *([self.first.process.pid] if self.first.is_running() else [])):
                if tool.wait() != 0:
                    raise SystemExit(f"conclaved {arguments[0]} ended with exit code {tool.returncode}")

    def load(self) -> None:
        self.servers.await_service([self.first])
        with reporting("load", self.first.process.pid):
            self.servers.run("--operation", "load", "--connections", "16", "--pipeline", "64", *self.all_nodes)

    def serve(self) -> None:
        with reporting("serve", self.first.process.pid):
            print(f"p99 of hot reads alone: {self.run(*HOT)['latency_us_p99']:.0f} µs")
            with concurrent.futures.ThreadPoolExecutor() as pool:
                cold = pool.submit(self.run, "--operation", "get", *MANY, *self.all_nodes)
                print(f"p99 of hot reads beside uniform reads: {self.run(*HOT)['latency_us_p99']:.0f} µs")
            for name, figures in (("reads", cold.result()), ("writes", self.run("--operation", "set", *MANY, *self.all_nodes))):
                print(f"uniform {name}: {figures['operations_per_second']:.0f} /s, "
                      f"{figures['server_cpu_us_per_operation']:.1f} µs of CPU")

    def restart(self) -> None:
        for _ in range(self.settings.repeat):
            self.servers.run("--skip-load", "--warm-up", "0", "--seconds", str(self.settings.seconds),
                             "--operation", "set", *MANY, *self.all_nodes)
            self.first.end(signal.SIGKILL)
            with reporting("first answer after kill -9"):
                self.first.launch()
                self.await_last_node(self.first)

    def backup(self) -> None:
        self.run_tool("backup", "--admin", f"127.0.0.1:{self.first.admin_port}", str(self.directory / "backup"),
                      "--token-file", str(next(self.first.directory.rglob("*token"))))
        shutil.rmtree(self.directory / "backup")

    def doctor(self) -> None:
        self.first.end(signal.SIGTERM)
        self.run_tool("doctor", str(self.first.directory / "data"))
        self.start()

    def follower(self) -> None:
        """The last step: the first server cannot serve alone afterwards."""
        self.first.end(signal.SIGTERM)
        second = Member(2, self.directory / "2")
        self.servers.members.append(second)
        self.start()
        with reporting("new follower", self.first.process.pid, second.process.pid):
            self.await_last_node(second)


def main() -> None:
    steps = ("load", "serve", "restart", "backup", "doctor", "follower")
    parser = argparse.ArgumentParser(description=__doc__)
    add_common(parser, warm_up=1, seconds=5, repeat=3)
    parser.add_argument("--nodes", type=int, default=100_000_000, help="default: %(default)s")
    parser.add_argument("--steps", type=names(steps), default=steps,
                        help=f"only some of {','.join(steps)}. The data stays until the last one has run")
    settings = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped then, too
    trial = Trial(settings)
    try:
        trial.start()
        for step in sorted(settings.steps, key=steps.index):
            if step != "load":
                trial.await_last_node(trial.first)
            getattr(trial, step)()
    finally:
        trial.servers.stop()
    if "follower" in settings.steps:
        shutil.rmtree(trial.directory)


if __name__ == "__main__":
    main()
