"""What the figures were measured on."""

import os
import pathlib
import platform
import statistics
import subprocess
import tempfile
import time


def first_value(path, key):
    for text in pathlib.Path(path).read_text(encoding="utf-8").splitlines():
        name, _, value = text.partition(":")
        if name.strip() == key:
            return value.strip()
    return "unknown"


def distribution():
    return platform.freedesktop_os_release().get("PRETTY_NAME", "unknown")


def file_system(directory):
    shown = subprocess.run(
        ["findmnt", "-n", "-o", "FSTYPE", "-T", str(directory)],
        check=False, capture_output=True, text=True,
    )
    return " ".join(shown.stdout.split()) or "unknown"


def sync_us_median(directory, count=500):
    """How long the disk takes to make 4 KiB durable, appended to a file. Bounds every durable write."""
    times = []
    fd, path = tempfile.mkstemp(dir=directory)
    try:
        for _ in range(count):
            started_at = time.perf_counter()
            os.write(fd, b"x" * 4096)
            os.fdatasync(fd)
            times.append(time.perf_counter() - started_at)
    finally:
        os.close(fd)
        os.unlink(path)
    return statistics.median(times) * 1e6


def written_bytes(directory: pathlib.Path) -> int:
    """Of the whole device. The count of a process includes clean pages that the kernel keeps together with changed ones."""
    device = directory.stat().st_dev
    fields = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text(encoding="ascii").split()
    return int(fields[6]) * 512


def hardware() -> str:
    memory_kb = int(first_value("/proc/meminfo", "MemTotal").split()[0])
    return f"{first_value('/proc/cpuinfo', 'model name')}, {os.cpu_count()} CPUs, {memory_kb / 2**20:.0f} GiB"


def description(directory):
    return [
        f"{hardware()}; server and client share the CPUs",
        f"{distribution()}, Linux {platform.release()}",
        f"data on {file_system(directory)}; 4 KiB append + fdatasync: {sync_us_median(directory):.0f} µs (median)",
    ]
