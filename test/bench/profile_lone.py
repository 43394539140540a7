#!/usr/bin/python3
"""Shows where Conclave's CPU time goes under the loads of compare_lone.py, as a Markdown table. It needs perf (Debian
package linux-perf) and the right to sample the kernel. Run it from the top of the repository."""

import argparse
import re
import subprocess
import tempfile
from collections import Counter
from pathlib import Path

from compare_lone import LOADS, Load, run_load
from comparison.arguments import names
from comparison.bench import Bench
from comparison.ensemble_measurements import TREE
from comparison.ensembles import ConclaveEnsemble

# A sample belongs to the first part whose pattern matches its call chain. The chain begins with the running function.
PARTS = {
    "sending": r"__x64_sys_send|io_uring_enter",
    "receiving": r"__x64_sys_recv",
    "writing and syncing files": r"__x64_sys_(pwrite|fdatasync|fsync)",
    "sleeping and waking": r"do_epoll_|do_futex|futex_wa",
    "entering the kernel, interrupts, page faults":
        r"\A.*(\[kernel|liburing|(epoll_|recv|send|pwrite|fdatasync|futex|lock_wa|cond_signal).*libc\.so)",
    "Conclave's code and its libraries": r"",
}


def sample(ensemble: ConclaveEnsemble, load: Load, seconds: float, data: Path) -> Counter[str]:
    """Counts the samples of each part."""
    pids = ",".join(str(member.process.pid) for member in ensemble.members)
    with subprocess.Popen(["perf", "record", "--quiet", "-g", "-F", "1000", "-p", pids, "-o", data, "sleep", str(seconds)]):
        run_load(ensemble, load, seconds)
    chains = subprocess.check_output(["perf", "script", "-i", data, "-F", "ip,sym,dso"], text=True).strip().split("\n\n")
    return Counter(next(part for part, pattern in PARTS.items() if re.search(pattern, chain.strip())) for chain in chains)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=Path, default=Path("build/release/bin"), help="default: %(default)s")
    parser.add_argument("--directory", default="/var/tmp", help="for the servers' data (default: %(default)s)")
    parser.add_argument("--seconds", type=float, default=6, help="for each load (default: %(default)s)")
    parser.add_argument("--only", type=names(LOADS), default=list(LOADS), help=f"measure only some: {','.join(LOADS)}")
    settings = parser.parse_args()
    profiles = []
    with tempfile.TemporaryDirectory(dir=settings.directory) as scratch:
        bench = Bench(settings.programs / "conclave-bench")
        ensemble = ConclaveEnsemble(bench, Path(scratch, "servers"), settings.programs / "conclaved")
        try:
            for name in settings.only:
                ensemble.start_fresh(LOADS[name].servers)
                ensemble.load_tree(TREE)
                profiles.append(sample(ensemble, LOADS[name], settings.seconds, Path(scratch, "perf.data")))
        finally:
            ensemble.stop()
    print("| |", " | ".join(settings.only), "|\n| --- |" + " ---: |" * len(profiles))
    for part in PARTS:
        print(f"| {part} |", " | ".join(f"{100 * each[part] / each.total():.0f} %" for each in profiles), "|")


if __name__ == "__main__":
    main()
