"""The record of the lines that existed before they were linted.

`known-lines.bin` is a compressed bitmap with one bit per 24-bit hash, for each line and each path. So it needs no git
history, a line that moves to another file stays known, and a new line is taken for a known one once in 150 times.
No program writes it, and a test of the lint step holds its checksum.
"""

import zlib
from pathlib import Path
from typing import NamedTuple, Set

RECORD = "scripts/linting/known-lines.bin"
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
    def __init__(self, bitmap: bytearray) -> None:
        self.bitmap = bitmap

    def has(self, key: int) -> bool:
        return bool(self.bitmap[key >> 3] & 1 << (key & 7))

    def compare(self, path: str, text: str) -> SourceFile:
        """Finds the lines to check: all lines of a new file, the added ones of any other."""
        lines = text.splitlines()
        telling = {number for number, line in enumerate(lines, start=1) if len(line.strip()) >= LINE_SIZE_MIN}
        added = {number for number in telling if not self.has(hash_of(lines[number - 1]))}
        renamed = len(added) <= len(telling) * (1 - RENAMED_SHARE)
        if renamed or self.has(hash_of_path(path)):
            return SourceFile(path, text, False, added)
        return SourceFile(path, text, True, set(range(1, len(lines) + 1)))


def empty_record() -> KnownLines:
    return KnownLines(bytearray(1 << (HASH_BITS - 3)))


def read_record(root: Path) -> KnownLines:
    """The record of a repository; an empty one if it has none, so that every line is new."""
    file = root / RECORD
    return KnownLines(bytearray(zlib.decompress(file.read_bytes()))) if file.exists() else empty_record()
