"""Watches the heaps of processes while a measurement runs."""

import contextlib
import pathlib
import threading
from collections.abc import Iterator

from comparison import processes


def heap_kb(pid: int) -> int:
    """With its children: `doctor` reads the checkpoint in one."""
    children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="ascii").split()
    return int(processes.resident_kb(pid)["RssAnon"]) + sum(heap_kb(int(each)) for each in children)


@contextlib.contextmanager
def largest_heaps_kb(*pids: int) -> Iterator[dict[int, int]]:
    """The sizes, by process, are complete after the block."""
    largest, has_ended = dict.fromkeys(pids, 0), threading.Event()

    def watch() -> None:
        while not has_ended.wait(0.1):
            for pid in pids:
                with contextlib.suppress(OSError):  # it has ended
                    largest[pid] = max(largest[pid], heap_kb(pid))

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield largest
    finally:
        has_ended.set()
        watcher.join()
