"""The programs, the directory and the settings with which all sections measure."""

import asyncio
import contextlib
import dataclasses
import os
import shutil
import statistics
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from comparison.bench import Bench
from comparison.ensembles import ConclaveEnsemble, Ensemble, EtcdEnsemble, Member, Site, ZooKeeperEnsemble
from comparison.etcd_servers import ConclaveForEtcdClients
from comparison.figures import KEYS, ZNODES

Report = dict[str, float]
SYSTEMS = ("ZooKeeper", ZNODES, "etcd", KEYS)
FLOOD = ("--connections", "64", "--pipeline", "16")


@dataclasses.dataclass
class Lab:
    programs: Path
    etcd: Path
    directory: Path
    seconds: float
    repeat: int
    scale: float
    # Only the long sections can be measured in parts. Without rows, they measure all of them.
    rows: Sequence[str] = ()
    systems: Sequence[str] = SYSTEMS

    def scaled(self, count: int) -> int:
        return max(1, round(count * self.scale))

    def make(self, system: str) -> Ensemble:
        bench, directory = Bench(self.programs / "conclave-bench"), self.directory / "servers"
        if system == "ZooKeeper":
            return ZooKeeperEnsemble(bench, directory)
        if system == "etcd":
            return EtcdEnsemble(bench, directory, self.etcd)
        return (ConclaveEnsemble if system == ZNODES else ConclaveForEtcdClients)(bench, directory, self.programs / "conclaved")

    @contextlib.contextmanager
    def running(
        self, system: str, size: int = 1, sites: list[Site] | None = None, timeout_ms: int | None = None
    ) -> Iterator[Ensemble]:
        """Starts servers without data. After a failure, their files stay."""
        servers = self.make(system)
        servers.timeout_ms = timeout_ms
        try:
            servers.start_fresh(size, sites)
            yield servers
        finally:
            servers.stop()
        shutil.rmtree(servers.directory)
        os.sync()

    def median(self, run: Callable[[], Report]) -> Report:
        """Returns the median of each number over several runs."""
        runs = [run() for _ in range(self.repeat)]
        return {key: statistics.median(each[key] for each in runs) for key in runs[0] if not isinstance(runs[0][key], str)}

    def warm_up_seconds(self, servers: Ensemble) -> float:
        """Each JVM must compile the code of a new operation first, and they share the processors."""
        return self.seconds * (2 + 3 * len(servers.members) if isinstance(servers, ZooKeeperEnsemble) else 0.5)

    def warm_up(self, servers: Ensemble, *arguments: str) -> None:
        """For sections whose own load is too light to make the JVM compile."""
        if isinstance(servers, ZooKeeperEnsemble):
            servers.run("--operation", "mixed", "--mix", 50, "--root", "/warm", *FLOOD, *arguments,
                        "--seconds", self.warm_up_seconds(servers))


def seconds_to_serve(servers: Ensemble, member: Member, path: str) -> float:
    """Starts a server, and waits until a new client has read `path` from it."""
    began = time.monotonic()
    member.launch()
    asyncio.run(servers.first_answer(member, lambda client: client.read(path)))
    return time.monotonic() - began
