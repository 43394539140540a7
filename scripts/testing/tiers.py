"""Reads test/tiers.toml, compares it with the tests that exist, and selects the suites of a run."""

import re
import subprocess
import tomllib
from collections import Counter
from pathlib import Path
from typing import Collection, Dict, Iterator, List, NamedTuple, Sequence

TABLE = "test/tiers.toml"
TIERS = ("quick", "ci", "release")


class Mistake(Exception):
    """The table or the command line is wrong; the text says what to do."""


class Suite(NamedTuple):
    name: str
    tier: str
    tests: Sequence[str]
    programs: Sequence[str] = ()
    packages: Sequence[str] = ("test",)


Commands = Dict[str, str]
"""The command line of each test that ctest knows."""


def check_ctest_arguments(words: Sequence[str]) -> None:
    """ctest ignores an argument that it does not know, so a mistyped tier would pass as the quick one."""
    if not words:
        return
    help_text = subprocess.run(["ctest", "--help"], check=True, stdout=subprocess.PIPE, text=True).stdout
    known = set(re.findall(r"--[\w-]+", help_text))
    for before, word in zip(["", *words], words):
        is_unknown_option = word.startswith("--") and word.split("=")[0] not in known
        if is_unknown_option or not (word.startswith("-") or before.startswith("-")):
            raise Mistake(f"unknown argument {word}; --help lists the arguments")


def read_suites(root: Path) -> List[Suite]:
    try:
        rows = tomllib.loads((root / TABLE).read_text(encoding="utf-8"))
        suites = [Suite(name, **row) for name, row in rows.items()]
    except (tomllib.TOMLDecodeError, TypeError) as error:
        raise Mistake(f"cannot read {TABLE}: {error}") from error
    for suite in suites:
        if suite.tier not in TIERS:
            raise Mistake(f"{TABLE}: {suite.name} has the unknown tier '{suite.tier}', expected one of: {', '.join(TIERS)}")
    return suites


def gaps_of_table(root: Path, suites: Sequence[Suite], commands: Commands, compiled: Collection[str]) -> Iterator[str]:
    """Finds each test that no run would start, and each row that names nothing."""
    rows = Counter(test for suite in suites for test in suite.tests)
    for test in sorted(commands.keys() - rows.keys()):
        yield f"the test {test} has no tier: add it to a suite in {TABLE}"
    for test in sorted(rows.keys() - commands.keys()):
        yield f"{TABLE} names the test {test}, which no CMakeLists.txt adds"
    yield from (f"{TABLE} names the test {test} {count} times" for test, count in rows.items() if count > 1)
    words = {word for command in commands.values() for word in command.split("\0")}
    for file in sorted((root / "test").rglob("*_test.*")):
        path = str(file.relative_to(root))
        if (file.suffix == ".py" and str(file) not in words) or (file.suffix == ".cpp" and path not in compiled):
            yield f"{path} has no tier: make it a test in a CMakeLists.txt, and add the test to {TABLE}"


def up_to(suites: Sequence[Suite], tier: str) -> List[Suite]:
    """Each tier includes the cheaper ones."""
    return [suite for suite in suites if TIERS.index(suite.tier) <= TIERS.index(tier)]


def named(suites: Sequence[Suite], names: Sequence[str]) -> List[Suite]:
    """`names` are those of suites or of tiers."""
    known = [*dict.fromkeys([*TIERS, *(suite.name for suite in suites)])]
    for name in names:
        if name not in known:
            raise Mistake(f"there is no suite or tier '{name}', expected one of: {', '.join(known)}")
    return [suite for suite in suites if suite.name in names or suite.tier in names]
