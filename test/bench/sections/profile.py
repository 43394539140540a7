"""Where Conclave's CPU time goes with synchronous writers. It needs perf, and the right to sample the kernel."""

import re
import subprocess
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from comparison.ensembles import Ensemble
from comparison.figures import ZNODES, Figure
from comparison.lab import Lab
from sections.requests import ENTRY_COUNT, LOADS, Load

# A sample belongs to the first part whose pattern matches its call chain. The chain begins with the running function.
PARTS = {
    "sending": r"__x64_sys_send|io_uring_enter",
    "receiving": r"__x64_sys_recv",
    "files": r"__x64_sys_(pwrite|fdatasync|fsync)",
    "sleeping, waking": r"do_epoll_|do_futex|futex_wa",
    "rest of the kernel":
        r"\A.*(\[kernel|liburing|(epoll_|recv|send|pwrite|fdatasync|futex|lock_wa|cond_signal).*libc\.so)",
    "own code, libraries": r"",
}


def sample(ensemble: Ensemble, load: Load, seconds: float, data: Path) -> Counter[str]:
    """Counts the samples of each part."""
    pids = ",".join(str(member.process.pid) for member in ensemble.members)
    # perf runs its command once it samples, and ends with it.
    command = ["perf", "record", "--quiet", "--no-buildid", "-g", "-F", "1000", "-p", pids, "-o", data, "sh", "-c", "echo; cat"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as perf:
        if not perf.stdout.readline():
            raise SystemExit("perf cannot sample the servers; run this as root")
        load.run(ensemble, seconds)
    printed = subprocess.check_output(["perf", "script", "--no-inline", "-i", data, "-F", "ip,sym,dso"], text=True)
    chains = filter(str.strip, printed.split("\n\n"))
    return Counter(next(part for part, pattern in PARTS.items() if re.search(pattern, chain.strip())) for chain in chains)


def measure(lab: Lab) -> Iterator[Figure]:
    for load in (each for each in LOADS if each.pipeline == 1 and not each.operation):
        with lab.running(ZNODES, load.servers) as servers:
            servers.fill(ENTRY_COUNT)
            samples = sample(servers, load, lab.seconds, lab.directory / "perf.data")
        yield from (Figure(load.label, "", part, round(100 * samples[part] / samples.total()), "%") for part in PARTS)
