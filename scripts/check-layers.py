#!/usr/bin/env python3
"""Checks that the arrows between the folders are those of docs/architecture.md, and no others.

    scripts/check-layers.py [ROOT]

Looks at each #include line of common, server, client, and at what each folder's CMakeLists.txt links. The pure rooms
(common and the deterministic core) may not reach a file, socket, thread, database or clock either. Prints one line
per violation as FILE:LINE: TEXT; the exit code is 1 if there is any.

A new arrow changes the tables below, and so is seen in review.
"""

import re
import sys
from pathlib import Path
from typing import Dict, Iterator, List, NamedTuple, Optional, Set, Tuple


class Room(NamedTuple):
    """What a folder may include: its own files always, `rooms` besides, and `libraries`."""

    rooms: frozenset
    libraries: frozenset


# For each folder: the name of the module, the modules that it may use, and its libraries. The target of a module is
# conclave-NAME. "os" stands for files, sockets, processes; "threads" for threads and locks.
CORE = "common access zab rows replica tree session kv entries zookeeper-service etcd-service tenants core"
MODULES = {
    "common": ("common", "", "fmt boost openssl xxhash"),
    "common/certificates": ("certificates", "common", "fmt openssl os threads"),
    "common/kerberos": ("kerberos", "common", "fmt gssapi os"),
    "common/files": ("files", "common", "os"),
    "common/authority": ("authority", "common certificates files", "fmt openssl os"),
    "common/network": ("network", "common", "fmt boost os"),
    "common/znode_json": ("znode-json", "common", "json"),
    "server/core/access": ("access", "common", ""),
    "server/core/zab": ("zab", "common", "fmt xxhash"),
    "server/core/rows": ("rows", "common", "fmt xxhash"),
    "server/core/replica": ("replica", "common zab rows", "fmt"),
    "server/core/zookeeper/tree": ("tree", "common access rows", "fmt xxhash"),
    "server/core/zookeeper/sessions": ("session", "common rows replica", "fmt"),
    "server/core/zookeeper/service": ("zookeeper-service", "common access zab rows replica tree session entries", "fmt"),
    "server/core/etcd/kv": ("kv", "common rows", "fmt protozero xxhash"),
    "server/core/etcd/service": ("etcd-service", "common zab rows replica kv entries", "fmt"),
    "server/core/entries": ("entries", "common rows tree kv", "fmt"),
    "server/core/tenants": ("tenants", "common access rows replica entries zookeeper-service etcd-service", "fmt"),
    "server/core": ("core", CORE, "fmt"),
    "server/runtime": ("runtime", "common", "os threads"),
    "server/system/ownership": ("ownership", "", "os"),
    "server/system/addresses": ("addresses", "", "os"),
    "server/system/resources": ("resources", "", "os threads"),
    "server/system/sockets": ("sockets", "common", "fmt os threads"),
    "server/system/prometheus": ("prometheus", "common replica", "fmt"),
    "server/system/tls": ("tls", "common certificates", "fmt asio boost openssl os threads"),
    "server/disk/pacing": ("pacing", "common", "os threads"),
    "server/disk/pacing/interception": ("write-interception", "pacing", "os"),
    "server/disk/log": ("log", "common runtime ownership pacing", "fmt os threads"),
    "server/disk/store": ("store", "common rows runtime ownership pacing resources", "fmt lmdb xxhash os threads"),
    "server/disk/archive": ("archive", "common rows tree kv", "openssl zlib"),
    "server/storage": ("storage", "common zab rows replica core runtime ownership pacing log store", "fmt os threads"),
    "server/ports/net": (
        "net",
        "common access rows replica session zookeeper-service etcd-service core certificates tls addresses resources runtime",
        "fmt asio boost liburing os threads"),
    "server/ports/http": ("http", "common", "fmt boost"),
    "server/ports/etcd": ("etcd", "common replica kv net tls prometheus http resources runtime",
                          "fmt asio boost json nghttp2 crypt openssl zlib os threads"),
    "server/ports/admin": (
        "admin",
        "common access replica tree session kv entries zookeeper-service etcd-service tenants core tls addresses prometheus "
        "znode-json http network runtime",
        "fmt asio boost json os threads"),
    "server/ports/sasl": ("sasl", "common kerberos replica zookeeper-service configuration ownership runtime",
                          "fmt openssl os threads"),
    "server/configuration": ("configuration", "common files etcd-service core tls net admin", "fmt pcre2 os"),
    "server/testing": ("testing", "common replica tree session kv core", "fmt asio boost threads"),
    "server/tools/maintenance": (
        "maintenance",
        "common files zab rows replica tree kv core pacing log store archive ownership znode-json sockets",
        "fmt json snappy zlib os"),
    "server/tools/preflight": ("preflight", "common network sockets maintenance", "fmt os threads"),
    "server/tools/from_zookeeper/import": ("zookeeper-import", "common rows replica tree session log archive maintenance",
                                           "fmt zlib os"),
    "server/tools/from_zookeeper/takeover": (
        "takeover",
        "common rows replica tree session log archive ownership sockets tls takeover-guard maintenance "
        "zookeeper-import prometheus preflight network remote",
        "fmt json xxhash os threads"),
    "server/tools/remote": ("remote", "common sockets certificates tls maintenance", "fmt openssl os"),
    "server/tools/from_etcd": ("from-etcd",
                               "common zab replica kv core log archive sockets maintenance remote zookeeper-import preflight",
                               "fmt json crypt nghttp2 os threads"),
    "server/tools/zookeeper_scripts": ("zookeeper-scripts", "common maintenance zookeeper-import", "fmt json zlib os"),
    "server/tools/commands": (
        "commands",
        "common files certificates version configuration log sockets tls admin replica daemon etcd-directory "
        "takeover-guard maintenance zookeeper-import takeover from-etcd remote preflight kerberos network authority "
        "rows kv tree entries zab core archive store pacing write-interception",
        "fmt asio boost json cli11 os threads"),
    "server/daemon/takeover_guard": ("takeover-guard", "common runtime sockets", "fmt os threads"),
    "server/daemon/command_line": ("command-line", "common version configuration", "fmt os"),
    "server/daemon/startup": ("startup", "common replica", "fmt"),
    "server/daemon": (
        "daemon",
        f"{CORE} files version configuration pacing log store archive ownership resources tls net etcd admin sasl startup "
        "takeover-guard runtime storage prometheus",
        "fmt asio boost os threads"),
    "server/etcd_program/directory": (
        "etcd-directory", "common etcd-service files configuration startup daemon", "fmt xxhash os"),
    "server/etcd_program": (
        "etcd-program",
        "common replica kv etcd-service sockets version configuration tls net startup daemon etcd-directory takeover-guard "
        "from-etcd preflight runtime conclaved-program",
        "fmt json openssl yaml os threads"),
    "server/conclaved_program": (
        "conclaved-program", "common version configuration sasl startup daemon command-line takeover-guard runtime", "fmt os"),
    "server": ("version", "common conclaved-program write-interception", "fmt os"),
    "client": ("client", "common certificates kerberos", "fmt asio boost openssl os threads"),
    "client/recipes": ("recipes", "common client", "fmt asio boost json"),
    "client/coordinator": ("coordinator", "common client recipes", "fmt asio boost os threads"),
    "client/examples": ("examples", "common client recipes coordinator testing", "asio boost os"),
    "client/shell": ("shell", "common files authority network client recipes znode-json",
                     "fmt asio boost json cli11 libedit os"),
}

# The folders inside a module of the server. Each may include only those before it; "." is the module's own folder.
PARTS = {
    "server/core/etcd/kv": "messages state watch",
    "server/core/etcd/service": "leases locks users .",
    "server/disk/store": "system pages . database readahead runs reading snapshots checkpoints",
    "server/ports/net": "sockets zookeeper peers .",
    "server/ports/admin": "http facts members view metrics commands routing keys watch_stream api .",
    "server/tools/zookeeper_scripts": ". program",
    "server/tools/commands": ". cluster takeover tenants program",
    "server/etcd_program": ". takeover program",
    "server/testing": "include .",
}

FOLDERS = {name: folder for folder, (name, _, _) in MODULES.items()}
ROOMS = {folder: Room(frozenset(FOLDERS[name] for name in uses.split()) - {folder}, frozenset(libraries.split()))
         for folder, (_, uses, libraries) in MODULES.items()}

# Rooms that must not ask for the time, sleep, or draw a random number that no seed explains.
PURE_ROOMS = {FOLDERS[name] for name in (*CORE.split(), "startup")}
IMPURE_CALL = re.compile(
    r"\bnow\s*\(\s*\)"
    r"|\b(clock_gettime|gettimeofday|timespec_get|nanosleep|usleep|sleep_for|sleep_until|random_device)\b"
    r"|\bstd::(time|rand)\s*\("
)

# In the server programs, only the module runtime creates threads.
THREAD_CREATION = re.compile(r"\bstd::(j?thread\b(?!::)|async\b)|\b(thread_pool|pthread_create)\b")
MAY_CREATE_THREADS = ("server/runtime", "server/tools/", "server/testing", "client")

# Headers by the library that they stand for; the first match counts. What matches none is the standard library's or
# the compiler's, and free for all. arpa/inet.h belongs to these: it turns addresses into text and back, by itself.
LIBRARY_HEADERS = [
    ("asio", r".*asio|boost/beast(?!/http/|/core/buffers_to_string)"),
    ("boost", r"boost/"),
    ("fmt", r"fmt/"),
    ("openssl", r"openssl/"),
    ("xxhash", r"xxhash\.h$"),
    ("gssapi", r"gssapi/|krb5/"),
    ("lmdb", r"lmdb\.h$"),
    ("protozero", r"protozero/"),
    ("nghttp2", r"nghttp2/"),
    ("liburing", r"liburing\.h$"),
    ("crypt", r"crypt\.h$"),
    ("zlib", r"zlib\.h$"),
    ("snappy", r"snappy\.h$"),
    ("pcre2", r"pcre2\.h$"),
    ("yaml", r"yaml\.h$"),
    ("json", r"nlohmann/"),
    ("cli11", r"CLI/"),
    ("libedit", r"histedit\.h$"),
    ("threads", r"(thread|mutex|shared_mutex|condition_variable|future|semaphore|latch|barrier|stop_token"
                r"|pthread\.h|sched\.h)$"),
    ("os", r"(fstream|filesystem|iostream|ctime|csignal)$"
           r"|(unistd|fcntl|dirent|signal|time|poll|netdb|glob|ftw|spawn|dlfcn|syslog|termios|ifaddrs|pwd|grp)\.h$"
           r"|(sys|net|netinet|linux)/"),
]

# Link targets that are not ours, by library. `Threads::Threads` and `Boost::headers` are how CMake calls them.
LIBRARY_TARGETS = {
    "fmt::fmt": "fmt", "fmt::fmt-header-only": "fmt",
    "OpenSSL::Crypto": "openssl", "OpenSSL::SSL": "openssl",
    "XXHASH": "xxhash", "LMDB": "lmdb", "NGHTTP2": "nghttp2", "ZLIB::ZLIB": "zlib", "SNAPPY": "snappy",
    "CRYPT": "crypt", "URING": "liburing", "YAML": "yaml", "PCRE2": "pcre2", "Boost::url": "boost",
    "conclave-boost-json": "boost",
    "Boost::headers": "boost", "Boost::boost": "boost", "conclave-asio": "asio",
    "conclave-client-asio": "asio", "conclave-client-asio-ssl": "asio",
    "nlohmann_json::nlohmann_json": "json",
    "CLI11::CLI11": "cli11",
    "LIBEDIT": "libedit",
    "${CMAKE_DL_LIBS}": "os",
    "Threads::Threads": "threads",
}

OUR_TARGETS = {
    "Conclave::client": "client",
    "conclave-client-recipes": "client/recipes",
    "Conclave::recipes": "client/recipes",
    "conclave-shared": "client/coordinator",
    "Conclave::coordinator": "client/coordinator",
    "Conclave::testing": "server/testing",
    "conclave": "client/shell",
    "conclaved": "server",
    "conclaved-tools": "server/tools/commands",
    "zookeeper-files": "server/tools/zookeeper_scripts",
    **{f"conclave-{name}": folder for name, folder in FOLDERS.items()},
}

PAGE = Path("docs/architecture.md")
MODULE_ROW = re.compile(r"\| (?P<name>[\w-]+) \| `(?P<folder>[\w/]+)/` \|[^|]*\|(?P<uses>[^|]*)\|")
PARTS_ROW = re.compile(r"\| `(?P<folder>[\w/]+)/` \|(?P<parts>[^|]*)\|")
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')
COMMENT_OR_STRING = re.compile(r'//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"', re.DOTALL)
CMAKE_CALL = re.compile(r"\b(?:conclave_library|target_link_libraries)\s*\(([^)]*)\)")
CMAKE_KEYWORDS = {"USES", "PRIVATE_USES", "PUBLIC", "PRIVATE", "INTERFACE"}


class Violation(NamedTuple):
    file: Path
    line: int
    text: str


def parts_of(room: str) -> List[str]:
    return PARTS.get(room, ".").split()


def part_of(room: str, path: Path) -> str:
    return (path.parent.relative_to(room).parts or (".",))[0]


def room_of(path: Path) -> Optional[str]:
    """The innermost room around a file (relative to the root). In the server, each folder is a room or a part."""
    room = next((str(folder) for folder in path.parents if str(folder) in ROOMS), None)
    if room is None or not room.startswith("server"):
        return room
    return room if part_of(room, path) in (".", *parts_of(room)) else None


def room_of_header(root: Path, header: str) -> Optional[str]:
    """The room of one of our headers, none for other people's. Installed headers are <conclave/...>."""
    if header.startswith("conclave/"):
        return next((name for name in ROOMS if (root / name / "include" / header).exists()), None)
    return room_of(Path(header))


def library_of_header(header: str) -> Optional[str]:
    return next((name for name, pattern in LIBRARY_HEADERS if re.match(pattern, header)), None)


def without_comments_and_strings(text: str) -> str:
    """The same text with those blanked out, line breaks kept."""
    return COMMENT_OR_STRING.sub(lambda found: re.sub(r"[^\n]", " ", found.group()), text)


def check_include(root: Path, here: str, quote: str, header: str) -> Optional[str]:
    """What is wrong with an include line of room `here`, if anything."""
    there = room_of_header(root, header)
    if there is not None:
        if there != here and there not in ROOMS[here].rooms:
            return f"{here} may not include {there} ({header})"
        return None
    if quote == '"' or header.startswith("conclave/"):
        return f"no header of this repository, or not written from its root ({header})"
    library = library_of_header(header)
    if library is not None and library not in ROOMS[here].libraries:
        return f"{here} may not use {library} ({header})"
    return None


def check_part(file: Path, header: str) -> Optional[str]:
    """The fault of an include line inside one module, if it has one."""
    room = room_of(file)
    if room not in PARTS or room != room_of(Path(header)):
        return None
    here, there = part_of(room, file), part_of(room, Path(header))
    order = parts_of(room)
    is_allowed = here in order and there in order[:order.index(here) + 1]
    return None if is_allowed else f"in {room}, the part {here} may not include the part {there} ({header})"


def check_source(root: Path, file: Path) -> Iterator[Violation]:
    here = room_of(file)
    if here is None:
        yield Violation(file, 1, "stands in no room that scripts/check-layers.py knows")
        return
    text = (root / file).read_text(encoding="utf-8")
    for number, line in enumerate(text.splitlines(), start=1):
        found = INCLUDE.match(line)
        problem = found and (check_include(root, here, found.group(1), found.group(2))
                             or check_part(file, found.group(2)))
        if problem:
            yield Violation(file, number, problem)
    if not here.startswith(MAY_CREATE_THREADS):
        for number, line in enumerate(without_comments_and_strings(text).splitlines(), start=1):
            if THREAD_CREATION.search(line):
                yield Violation(file, number, f"{here} may not create a thread; use runtime::worker")
    if here in PURE_ROOMS:
        for number, line in enumerate(without_comments_and_strings(text).splitlines(), start=1):
            call = IMPURE_CALL.search(line)
            if call:
                yield Violation(file, number, f"{here} may not ask for time or chance itself ({call.group().strip()})")


def check_link(here: str, target: str) -> Optional[str]:
    there = OUR_TARGETS.get(target)
    if there is not None:
        return None if there == here or there in ROOMS[here].rooms else f"{here} may not link {there} ({target})"
    library = LIBRARY_TARGETS.get(target)
    if library is None:
        return f"{here} links a target that scripts/check-layers.py does not know ({target})"
    return None if library in ROOMS[here].libraries else f"{here} may not link {library} ({target})"


def check_cmake(root: Path, file: Path) -> Iterator[Violation]:
    text = re.sub(r"#[^\n]*", "", (root / file).read_text(encoding="utf-8"))
    text = re.sub(r"\$<BUILD_INTERFACE:([^>]*)>", r"\1", text)
    text = re.sub(r"\bFOLDERS(\s+[a-z_]+)+", lambda found: "\n" * found.group().count("\n"), text)
    for call in CMAKE_CALL.finditer(text):
        name, *targets = call.group(1).split()
        owner = OUR_TARGETS.get(name) or room_of(file)
        if owner is None:
            yield Violation(file, 1, "stands in no room that scripts/check-layers.py knows")
            return
        for target in targets:
            if target in CMAKE_KEYWORDS or target == "conclave-warnings":
                continue
            problem = check_link(owner, target)
            if problem:
                yield Violation(file, text.count("\n", 0, call.start()) + 1, problem)


def check_page(root: Path) -> Iterator[Violation]:
    """Compares the tables of the page about the architecture with those of this script."""
    modules: Dict[str, Tuple[str, Set[str]]] = {}
    parts: Dict[str, str] = {}
    for line in (root / PAGE).read_text(encoding="utf-8").splitlines():
        if row := MODULE_ROW.fullmatch(line):
            modules[row["folder"]] = row["name"], set(row["uses"].replace(",", " ").split())
        elif row := PARTS_ROW.fullmatch(line):
            parts[row["folder"]] = " ".join(re.findall(r"`([\w.]+)/`", row["parts"]))
    wanted = {folder: (name, set(uses.split()) - {name}) for folder, (name, uses, _) in MODULES.items()}
    for folder in sorted(modules.keys() | wanted.keys()):
        if modules.get(folder) != wanted.get(folder):
            yield Violation(PAGE, 1, f"the row of {folder} differs from MODULES in scripts/check-layers.py")
    for folder in sorted(parts.keys() | PARTS.keys()):
        if parts.get(folder) != PARTS.get(folder):
            yield Violation(PAGE, 1, f"the parts of {folder} differ from PARTS in scripts/check-layers.py")


def check(root: Path) -> Iterator[Violation]:
    for top in ("common", "server", "client"):
        for path in sorted((root / top).rglob("*")):
            file = path.relative_to(root)
            if path.suffix in (".hpp", ".cpp"):
                yield from check_source(root, file)
            elif path.name == "CMakeLists.txt":
                yield from check_cmake(root, file)


def main() -> int:
    root = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent
    violations = [*check(root), *check_page(root)]
    for violation in violations:
        print(f"{violation.file}:{violation.line}: {violation.text}")
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
