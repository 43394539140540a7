"""Seeds of etcd_files_fuzz.cpp: a database of etcd with small pages, and records of its log."""

import struct

PAGE_SIZE, FILE_SIZE = 512, 4096


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def message(fields):
    return b"".join(varint(tag << 3) + varint(value) if isinstance(value, int)
                    else varint(tag << 3 | 2) + varint(len(value)) + value for tag, value in fields.items())


def leaf(number, rows, further_count=0):
    elements, content = b"", b""
    for index, (key, value) in enumerate(sorted(rows.items())):
        elements += struct.pack("<4I", 0, 16 * (len(rows) - index) + len(content), len(key), len(value))
        content += key + value
    return struct.pack("<QHHI", number, 2, len(rows), further_count) + elements + content


def meta(number):
    fields = struct.pack("<4I5Q", 0xED0CDAED, 2, PAGE_SIZE, 0, 5, 0, 0, FILE_SIZE // PAGE_SIZE, number)
    checksum = 0xCBF29CE484222325
    for byte in fields:
        checksum = (checksum ^ byte) * 0x100000001B3 % 2**64
    return struct.pack("<QHHI", number, 4, 0, 0) + fields + struct.pack("<Q", checksum)


def place(revision):
    return struct.pack(">QcQ", revision, b"_", 0)


def database():
    small_buckets = {
        b"meta": {b"finishedCompactRev": place(4)},
        b"lease": {b"7": message({1: 7, 2: 60})},
        b"auth": {b"authEnabled": b"\1"},
        b"authUsers": {b"root": message({1: b"root", 2: b"hash", 3: b"root"})},
        b"authRoles": {b"app": message({1: b"app", 2: message({1: 2, 2: b"a", 3: b"c"})})},
    }
    buckets = {name: bytes(16) + leaf(0, rows) for name, rows in small_buckets.items()}
    pages = [
        meta(0),
        meta(1),
        struct.pack("<QHHI8xQ8xQ", 2, 1, 2, 0, 3, 4),  # a branch to the next two
        leaf(3, {place(3): message({1: b"a", 2: 2, 3: 3, 4: 2}), place(4): message({1: b"b", 2: 4, 3: 4, 4: 1})}),
        leaf(4, {place(5): message({1: b"a", 2: 2, 3: 5, 4: 3, 6: 7}), place(6) + b"t": message({1: b"b"})}),
        leaf(5, {**buckets, b"key": struct.pack("<QQ", 2, 0)}, further_count=2),
    ]
    return b"".join(page.ljust(PAGE_SIZE, b"\0") for page in pages).ljust(FILE_SIZE, b"\0")


def etcd_files_seeds():
    put = message({1: b"c", 2: b"value"})
    requests = ({4: put}, {6: message({2: message({2: put})})}, {9: message({1: 7})}, {10: message({1: 1, 3: 1})})
    entries = [message({3: index, 4: message({100: message({2: b"root"}), **request})})
               for index, request in enumerate(requests, 1)]
    yield "database-and-log", database() + b"\4\0" + b"".join(bytes([2, len(each)]) + each for each in entries)
