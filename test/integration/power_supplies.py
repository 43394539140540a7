"""Real file systems on loop devices whose power a test can cut. The disks are those of volatile_cache.py.

The test program must have mounts of its own (`machines.in_own_namespaces`). The kernel frees each loop device with its
mount, and so also after the program was killed.
"""

import os
import select
import subprocess
import sys
import tempfile

from harness import servers
from harness.system.machines import end, started

CACHE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "volatile_cache.py")
IMAGE_SIZE = 512 << 20
MKFS = {"ext4": ["mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0"], "xfs": ["mkfs.xfs", "-q"]}


def run(*command):
    subprocess.run(command, check=True)


def make_image(scratch, file_system=None):
    descriptor, path = tempfile.mkstemp(prefix="image-", dir=scratch)
    os.ftruncate(descriptor, IMAGE_SIZE)
    os.close(descriptor)
    if file_system:
        run(*MKFS[file_system], path)
    return path


def has_fuse():
    try:
        os.close(os.open("/dev/fuse", os.O_RDWR))
        return True
    except OSError:
        return False


def can_mount(file_system):
    with tempfile.TemporaryDirectory(prefix="conclave-test-") as scratch:
        command = ["unshare", "--mount", "mount", "-o", "loop", make_image(scratch, file_system), scratch]
        return subprocess.run(command, stderr=subprocess.DEVNULL).returncode == 0


class PowerSupply:
    """Powers some disks together. Only one may be on at a time, because its process keeps the mounts that it found."""

    def __init__(self, scratch, images, numbers):
        self.images, self.numbers = images, numbers
        self.directory = tempfile.mkdtemp(prefix="disks-", dir=scratch)
        self.process = None
        self.mounts = []
        self.flush_count = None     # from `arm` to the cut; None while the power is on

    def switch_on(self):
        command = [sys.executable, "-B", CACHE, str(self.numbers.random()), self.directory, *self.images]
        self.process = started(*servers.dying_with_parent(command))
        self.flush_count = None

    def disk(self, index):
        return os.path.join(self.directory, str(index))

    def mount(self, directories, sector_size=512):
        """Mounts one disk on each directory. After a cut, this replays the journals."""
        for index, directory in enumerate(directories):
            os.makedirs(directory, exist_ok=True)
            device = subprocess.check_output(["losetup", "--find", "--show", f"--sector-size={sector_size}", self.disk(index)],
                                             text=True).strip()
            try:
                run("mount", device, directory)
            finally:
                run("losetup", "--detach", device)      # the kernel waits until it is unmounted
            self.mounts.append(directory)

    def sync(self):
        run("sync", "--file-system", *self.mounts)

    def arm(self, flush):
        """The disks cut the power at that flush from now; with 0 they only count."""
        self.send(f"arm {flush}")
        self.process.stdout.raw.readline()      # unbuffered, so that `is_cut` finds the next line

    def spoil(self, offset):
        """Reads of that sector of the first disk fail until it is written."""
        self.send(f"spoil {offset}")
        self.process.stdout.raw.readline()

    def is_cut(self):
        return self.flush_count is not None or bool(select.select([self.process.stdout], [], [], 0)[0])

    def cut(self, processes=()):
        """Cuts the power, unless the disks have done so, and kills the processes before they get another answer."""
        if self.flush_count is None:
            self.send("cut")
            self.flush_count = int(self.process.stdout.readline().removeprefix(b"cut "))
        for process in processes:
            process.kill()
        self.send("release")
        for process in processes:
            process.wait()

    def switch_off(self):
        """Leaves the images as they were at the cut. No process may use the file systems."""
        if self.process:
            self.cut()
            while self.mounts:
                run("umount", self.mounts.pop())
            run("umount", "--lazy", self.directory)     # the kernel may free the loop devices later
            end(self.process)
            self.process = None

    def send(self, command):
        self.process.stdin.write(command.encode() + b"\n")
        self.process.stdin.flush()
