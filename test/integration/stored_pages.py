"""Finds the pages that a checkpoint uses, and damages each kind of byte in them (docs/formats/checkpoint.md)."""

import collections
import os
import pathlib
import struct

PAGE_SIZE = 4096
HEADER_SIZE = 152
NO_ROOT = 2**64 - 1
BRANCH, OWN_PAGES, TABLE_RECORD = 1, 1, 2

Damage = collections.namedtuple("Damage", "file offset content")


def has_all_checksums(directory):
    """Is false from a commit until its checksums are written."""
    with open(os.path.join(directory, "data.mdb"), "rb") as data, open(os.path.join(directory, "data.sums"), "rb") as sums:
        first, second = data.read(PAGE_SIZE), data.read(PAGE_SIZE)
        return sums.read(12 + 2 * HEADER_SIZE)[12:] == first[:HEADER_SIZE] + second[:HEADER_SIZE]


def overwrite(damage):
    with open(damage.file, "r+b") as file:
        file.seek(damage.offset)
        file.write(damage.content)


def flip_text(directory, text):
    """Flips a bit in each copy of the text."""
    path = pathlib.Path(directory, "data.mdb")
    content = path.read_bytes()
    offsets = [at for at in range(len(content)) if content.startswith(text, at)]
    for offset in offsets:
        overwrite(Damage(path, offset + len(text) - 1, bytes([text[-1] ^ 1])))
    return bool(offsets)


class StoredPages:
    """The newest commit of a file that no server writes to."""

    def __init__(self, directory):
        self.path = pathlib.Path(directory, "data.mdb")
        self.content = self.path.read_bytes()
        self.pages = []
        self.parts = collections.defaultdict(list)      # kind: (offset, size)
        header = max((0, PAGE_SIZE), key=lambda at: self.number("Q", at + 144))
        self.parts["file header"].append((header, HEADER_SIZE))
        self.visit(self.number("Q", header + 80), "free list")
        self.visit(self.number("Q", header + 128), "catalog")

    def number(self, form, offset):
        return struct.unpack_from("=" + form, self.content, offset)[0]

    def visit(self, page, role=None):
        if page == NO_ROOT:
            return
        self.pages.append(page)
        begin = page * PAGE_SIZE
        offsets_end = self.number("H", begin + 12)
        self.parts[role or "page head"].append((begin, offsets_end))
        for node in (begin + self.number("H", begin + at) for at in range(16, offsets_end, 2)):
            if self.number("H", begin + 10) == BRANCH:
                self.parts[role or "upper page"].append((node, 8 + self.number("H", node + 6)))
                self.visit(self.number("Q", node) % 2**48, role)
            else:
                self.visit_row(node, role)

    def visit_row(self, node, role):
        size, flags, key_size = struct.unpack_from("=IHH", self.content, node)
        value = node + 8 + key_size
        self.parts[role or "row head"].append((node, 8))
        self.parts[role or "key"].append((node + 8, key_size))
        if flags & OWN_PAGES:
            first = self.number("Q", value)
            self.pages += range(first, first + self.number("I", first * PAGE_SIZE + 12))
            self.parts[role or "large value"].append((first * PAGE_SIZE + 16, size))
        elif size:
            self.parts[role or "value"].append((value, size))
        if flags & TABLE_RECORD:
            self.visit(self.number("Q", value + 40))

    def flipped_bit(self, kind, numbers):
        if kind == "checksum":
            path, (begin, size) = self.path.with_name("data.sums"), (PAGE_SIZE + 64 * numbers.choice(self.pages), 64)
        else:
            path, (begin, size) = self.path, numbers.choice(self.parts[kind])
        offset = begin + numbers.randrange(size)
        return Damage(path, offset, bytes([path.read_bytes()[offset] ^ 1 << numbers.randrange(8)]))

    def replaced_page(self, other_file, numbers):
        """Gives a page the content that it has in the other file, where that differs."""
        def part(of, page):
            return of[page * PAGE_SIZE:(page + 1) * PAGE_SIZE].ljust(PAGE_SIZE, b"\0")
        page = numbers.choice([each for each in self.pages if part(other_file, each) != part(self.content, each)])
        return Damage(self.path, page * PAGE_SIZE, part(other_file, page))
