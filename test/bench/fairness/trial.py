"""One row on one system: what the greedy client is given, and the figures that result."""

import contextlib
import dataclasses
import itertools
import math
import time
from collections.abc import Callable, Iterator
from typing import Any

from comparison.clients import Refused
from fairness import polite

Figures = dict[str, Any]


@dataclasses.dataclass
class Trial:
    """A greedy client prepares its requests, sends them within `measured`, and reports them with `add`."""

    port: int
    admin_port: int
    scale: float
    seconds: float
    polite_clients: dict[str, polite.Client] = dataclasses.field(default_factory=dict)
    records: dict[str, polite.Record] = dataclasses.field(default_factory=dict)
    done: int = 0
    errors: int = 0
    began_at: float = 0
    ended_at: float = 0
    cpu_s: float = 0

    def scaled(self, size: int) -> int:
        return max(1, round(size * self.scale))

    def has_time(self) -> bool:
        return time.monotonic() < self.began_at + self.seconds

    def repeated(self, *requests: bytes) -> Iterator[bytes]:
        """Yields the requests again and again, until the time is over."""
        return itertools.chain.from_iterable(requests for _ in iter(self.has_time, False))

    def add(self, successes: int, errors: int = 0) -> None:
        self.done += successes
        self.errors += errors

    @contextlib.contextmanager
    def measured(self) -> Iterator[None]:
        """Runs the polite clients during the block and for a while after it, since a server may defer work."""
        with polite.running(self.polite_clients, self.records):
            self.began_at, cpu_before = time.monotonic(), time.process_time()
            try:
                yield
            finally:
                self.ended_at, self.cpu_s = time.monotonic(), time.process_time() - cpu_before
            if self.polite_clients:
                time.sleep(max(self.began_at + self.seconds - self.ended_at, self.seconds / 3))

    def figures(self) -> Figures:
        """A p99 covers the requests that overlap the greedy client's work; a maximum covers all requests."""
        figures: Figures = {}
        if elapsed := self.ended_at - self.began_at:
            figures.update(greedy_per_s=self.done / elapsed, greedy_errors=self.errors, greedy_s=elapsed,
                           greedy_cpu_percent=100 * self.cpu_s / elapsed)
        for name, record in self.records.items():
            beside = sorted(each.answered_at - each.sent_at for each in record.samples
                            if each.answered_at >= self.began_at and each.sent_at <= self.ended_at)
            figures[f"{name}_count"] = len(beside)
            if beside:
                figures[f"{name}_ms_p99"] = 1000 * beside[math.ceil(0.99 * len(beside)) - 1]
            if record.samples:
                figures[f"{name}_ms_max"] = 1000 * max(each.answered_at - each.sent_at for each in record.samples)
                if self.polite_clients[name].core_pid:
                    figures["core_ms_max"] = max(each.core_ms for each in record.samples)
            for key in ("expired", "lost_connections", "errors"):
                figures[f"polite_{key}"] = figures.get(f"polite_{key}", 0) + getattr(record, key)
            if record.gave_up:
                figures["failure"] = f"the polite client '{name}' had no answer for {polite.PATIENCE_S} s"
        return figures


Action = Callable[[Trial], None]


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    unit: str  # of the greedy client's throughput
    run: Action
    needs: Action | None = None  # a fill, which runs once per ensemble
    provides: Action | None = None  # a fill that is unnecessary after this row
    is_conclave_only: bool = False


def require_success(outcome: tuple[int, int]) -> None:
    successes, errors = outcome
    if errors:
        raise Refused(f"{errors} of {successes + errors} requests of the preparation failed")


def idle(trial: Trial) -> None:
    """Measures the polite clients alone, for comparison."""
    with trial.measured():
        time.sleep(trial.seconds)
