"""Limits the memory of a program, with the pages that it has in the page cache. It needs root."""

import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path


@contextlib.contextmanager
def memory_limit(name: str, size: int) -> Iterator[list[str]]:
    """Yields the words to put before a command. That command must have ended when the block ends."""
    own = re.search(r"^\d+:memory:/(.*)", Path("/proc/self/cgroup").read_text(encoding="utf-8"), re.MULTILINE)
    if not own:
        yield ["systemd-run", "--quiet", "--scope", f"--property=MemoryMax={size}", "--property=MemorySwapMax=0"]
        return
    # In version 1 of control groups, a process can make a group below its own, whose limits still apply.
    group = Path("/sys/fs/cgroup/memory", own[1], f"conclave-{os.getpid()}-{name}")
    group.mkdir()
    try:
        (group / "memory.limit_in_bytes").write_text(str(size), encoding="ascii")
        yield ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(group / "cgroup.procs")]
    finally:
        group.rmdir()
