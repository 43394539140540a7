"""Runs rows on the ensemble of one system, and starts a new ensemble after a row has failed."""

import asyncio
import http.client
import pathlib
import re
import signal
import socket
import time
from argparse import Namespace
from collections.abc import Callable, Generator, Sequence

from comparison.clients import LOOPBACK
from comparison.ensembles import Ensemble, EtcdEnsemble, ZooKeeperEnsemble
from comparison.etcd_servers import ConclaveForEtcdClients
from fairness import polite
from fairness.trial import Action, Figures, Row, Trial


class TimeLimit(Exception):
    """A row took too long. It is not an OSError, so that no retry loop catches it."""


def on_alarm(*_: object) -> None:
    raise TimeLimit("the time limit was reached (--limit)")


def epoch_of(ensemble: Ensemble) -> int:
    """Returns the epoch or the term, which each election raises."""
    if ensemble.has_keys:
        status = ensemble.first_answer(ensemble.members[0], lambda client: client.call("/v3/maintenance/status", {}))
        return int(asyncio.run(status)["raftTerm"])
    with socket.create_connection((LOOPBACK, ensemble.leader().session_port)) as link:
        link.sendall(b"srvr")
        found = re.search(rb"Zxid: 0x(\w+)", b"".join(iter(lambda: link.recv(4096), b"")))
    if not found:
        raise ConnectionError("the leader has stopped serving")
    return int(found[1], 16) >> 32


def await_rest(ensemble: Ensemble, patience_s: float) -> None:
    """Waits until the servers use at most a fifth of a CPU, so that a row does not measure the work of an earlier one."""
    def ticks() -> int:
        stats = (pathlib.Path(f"/proc/{each.process.pid}/stat").read_text(encoding="utf-8") for each in ensemble.members)
        return sum(int(number) for each in stats for number in each.rpartition(")")[2].split()[11:13])

    give_up_at = time.monotonic() + patience_s
    while time.monotonic() < give_up_at:
        before = ticks()
        time.sleep(0.2)
        if ticks() - before <= 4:  # of 10 ms each
            return


def make_trial(ensemble: Ensemble, is_etcd: bool, settings: Namespace) -> Trial:
    leader = ensemble.leader()
    trial = Trial(leader.client_port if is_etcd else leader.session_port, leader.admin_port, settings.scale, settings.seconds)
    if not settings.alone:
        core_pid = leader.process.pid if isinstance(ensemble, ConclaveForEtcdClients) else None
        trial.polite_clients = (polite.etcd_clients if is_etcd else polite.zookeeper_clients)(trial.port, core_pid)
        if not isinstance(ensemble, EtcdEnsemble):
            trial.polite_clients["ping"] = polite.pinging_session(leader.session_port)
        if not isinstance(ensemble, ZooKeeperEnsemble):
            trial.polite_clients["renewal"] = polite.lease_holder(leader.client_port)
    return trial


def run_row(ensemble: Ensemble, row: Row, is_etcd: bool, fills: set[Action | None], settings: Namespace) -> Figures:
    figures: Figures = {}
    trial = epoch = None
    signal.signal(signal.SIGALRM, on_alarm)
    try:
        signal.alarm(settings.limit)
        if row.needs and row.needs not in fills:
            row.needs(make_trial(ensemble, is_etcd, settings))
        fills.update((row.needs, row.provides))
        signal.alarm(settings.limit)
        await_rest(ensemble, 5 * settings.seconds)
        epoch, trial = epoch_of(ensemble), make_trial(ensemble, is_etcd, settings)
        row.run(trial)
    except (OSError, EOFError, TimeLimit, SystemExit, http.client.HTTPException) as error:  # SystemExit: no leader
        figures["failure"] = f"{'row' if trial else 'preparation'}: {str(error) or type(error).__name__}"
    try:
        signal.alarm(polite.PATIENCE_S)
        if epoch is not None:
            figures["elections"] = epoch_of(ensemble) - epoch
    except (OSError, TimeLimit, SystemExit):
        figures.setdefault("failure", "the ensemble does not serve after the row")
    finally:
        signal.alarm(0)
    if ended := [each for each in ensemble.members if not each.is_running()]:
        figures["failure"] = f"server {ended[0].number} ended with status {ended[0].process.returncode}"
    return {**(trial.figures() if trial else {}), **figures}


def run_rows(
    ensemble: Ensemble, rows: Sequence[Row], is_etcd: bool, settings: Namespace,
    warm_up: Callable[[Ensemble], None] = lambda _: None,
) -> Generator[tuple[Row, Figures], None, None]:
    """Runs rows of one protocol on a new ensemble."""
    fills: set[Action | None] = set()
    needs_start = True
    try:
        for row in rows:
            if needs_start:
                ensemble.start_fresh()
                warm_up(ensemble)
                fills.clear()
            figures = run_row(ensemble, row, is_etcd, fills, settings)
            needs_start = "failure" in figures
            yield row, figures
    finally:
        ensemble.stop()
