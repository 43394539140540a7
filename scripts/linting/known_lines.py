"""The record of the lines that existed before they were linted.

`known-lines.bin` is a compressed bitmap with one bit per 24-bit hash, for each line and each path. So it needs no git
history, a line that moves to another file stays known, and a new line is taken for a known one once in 150 times.
No program writes it, and a test of the lint step holds its checksum.
"""

import zlib
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional, Set

RECORD = "scripts/linting/known-lines.bin"
FORMER_FOLDERS = "scripts/linting/former-folders.txt"
HASH_BITS = 24
# Shorter lines, such as a brace, occur everywhere.
LINE_SIZE_MIN = 4
# A file under a new name whose lines are known to this part was renamed, and is not new. Of 145 files that were moved
# the least similar had 0.69, of 82 files that were written new the most similar had 0.60.
RENAMED_SHARE = 2 / 3


class SourceFile(NamedTuple):
    path: str
    """Relative to the root of the repository."""
    text: str
    is_new: bool
    new_lines: Set[int]


def hash_of(text: str) -> int:
    return zlib.crc32(text.strip().encode()) & ((1 << HASH_BITS) - 1)


def hash_of_path(path: str) -> int:
    return hash_of(f"path {path}")


class KnownLines:
    def __init__(self, bitmap: bytearray, former_folders: Optional[Dict[str, List[str]]] = None) -> None:
        self.bitmap = bitmap
        self.former_folders = former_folders or {}

    def has_path(self, path: str) -> bool:
        """True if the file existed, in this folder or in one that it was moved from."""
        folder, _, name = path.rpartition("/")
        places = [path, *(str(Path(former, name)) for former in self.former_folders.get(folder, ()))]
        return any(self.has(hash_of_path(place)) for place in places)

    def has(self, key: int) -> bool:
        return bool(self.bitmap[key >> 3] & 1 << (key & 7))

    def compare(self, path: str, text: str) -> SourceFile:
        """Finds the lines to check: all lines of a new file, the added ones of any other."""
        lines = text.splitlines()
        telling = {number for number, line in enumerate(lines, start=1) if len(line.strip()) >= LINE_SIZE_MIN}
        added = {number for number in telling if not self.has(hash_of(lines[number - 1]))}
        renamed = len(added) <= len(telling) * (1 - RENAMED_SHARE)
        if renamed or self.has_path(path):
            return SourceFile(path, text, False, added)
        return SourceFile(path, text, True, set(range(1, len(lines) + 1)))


def empty_record() -> KnownLines:
    return KnownLines(bytearray(1 << (HASH_BITS - 3)))


def read_former_folders(root: Path) -> Dict[str, List[str]]:
    file = root / FORMER_FOLDERS
    lines = file.read_text(encoding="utf-8").splitlines() if file.exists() else []
    rows = (line.split() for line in lines if line and not line.startswith("#"))
    return {folder: former for folder, *former in rows}


def read_record(root: Path) -> KnownLines:
    """The record of a repository; an empty one if it has none, so that every line is new."""
    file = root / RECORD
    if not file.exists():
        return empty_record()
    return KnownLines(bytearray(zlib.decompress(file.read_bytes())), read_former_folders(root))
