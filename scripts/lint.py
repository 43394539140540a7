#!/usr/bin/env python3
"""Checks new files and added lines: format, clang-tidy with its analyzer, flake8, mypy, shellcheck, and plain English.

    scripts/lint.py [OPTION...] [PATH...]     all files of the checkout, or the given files and folders

    --fast            without clang-tidy: some seconds
    --changed         only the files that differ from the commit in scripts/linting/clean-commit.txt
    --alone           also compile each C++ file alone, with warnings as errors
    --whole           all lines, not only those that are new since the record
    --build DIR       a configured build directory, for clang-tidy; default: the newest in build/
    --seconds N       start no further run of clang-tidy after that time; the next run continues there

Prints one line per finding as FILE:LINE: TEXT; the exit code is 1 if there is any. A file that could not be checked is
a finding too. A finding that is wrong is silenced in its line (NOLINT for clang-tidy, noqa for flake8, type: ignore for
mypy, a directive for shellcheck), or in scripts/linting/accepted-phrases.txt.

Lines that are older than this check are in scripts/linting/known-lines.bin, which never changes. They are left alone
until they change, also in a renamed file. Tests need no type annotations, so mypy leaves them out.
"""

import argparse
import math
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import List, Optional, Sequence

from linting import simple_checks
from linting.changes import changed_files
from linting.clang_tidy import Tidy
from linting.compilation import LoneCompiler
from linting.findings import WHOLE_FILE, CannotCheck, Finding
from linting.known_lines import SourceFile, read_record
from linting.prose_text import SUFFIXES

SIMPLE_CHECKS = (simple_checks.check_format, simple_checks.check_python, simple_checks.check_types,
                 simple_checks.check_shell, simple_checks.check_names, simple_checks.check_prose)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(usage=__doc__, add_help=True)
    parser.add_argument("paths", nargs="*", type=Path)
    parser.add_argument("--fast", action="store_true")
    parser.add_argument("--changed", action="store_true")
    parser.add_argument("--alone", action="store_true")
    parser.add_argument("--whole", action="store_true")
    parser.add_argument("--build", type=Path)
    parser.add_argument("--seconds", type=float, default=math.inf)
    parser.add_argument("--root", type=Path, default=Path(__file__).resolve().parent.parent, help=argparse.SUPPRESS)
    return parser.parse_args()


def is_readable(file: Path) -> bool:
    """True for the kinds of files that the lint step knows. Shell scripts may have any name."""
    if not file.is_file():
        return False
    with file.open(encoding="utf-8", errors="replace") as text:
        return (file.name.endswith(SUFFIXES + simple_checks.OTHER_CPP_SUFFIXES)
                or bool(simple_checks.SHELL_SCRIPT.match(text.readline(100))))


def list_files(root: Path, paths: Sequence[Path]) -> List[str]:
    """The files that the lint step can read: tracked ones, and new ones that git does not ignore."""
    for path in paths:
        if not path.exists() or not path.resolve().is_relative_to(root):
            raise CannotCheck(f"{path} is no file or folder in {root}")
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--"]
    listed = subprocess.run([*command, *(str(path.resolve()) for path in paths)], cwd=root, capture_output=True,
                            text=True, check=True).stdout.split("\0")
    return sorted({path for path in listed if is_readable(root / path)})


def read_files(root: Path, paths: Sequence[str], whole: bool) -> List[SourceFile]:
    record = read_record(root)
    texts = ((path, (root / path).read_text(encoding="utf-8", errors="replace")) for path in paths)
    if whole:
        return [SourceFile(path, text, True, set(range(1, text.count("\n") + 2))) for path, text in texts]
    return [record.compare(path, text) for path, text in texts]


def find_build(root: Path) -> Path:
    databases = sorted(root.glob("build/*/compile_commands.json"), key=lambda file: file.stat().st_mtime)
    if not databases:
        raise CannotCheck("clang-tidy needs a build directory: run cmake --preset dev, or omit clang-tidy with --fast")
    return databases[-1].parent


def check_all(root: Path, files: Sequence[SourceFile], build: Optional[Path], seconds: float) -> List[Finding]:
    """Runs all checks at once, and keeps what they find in new lines, because of them, or about a whole file."""
    with ThreadPoolExecutor(os.cpu_count()) as executor:
        simple = [executor.submit(lambda check=check: list(check(root, files))) for check in SIMPLE_CHECKS]
        found = Tidy(root, build, seconds).check(files, executor) if build else []
        found += [finding for each in simple for finding in each.result()]
    new_lines = {file.path: file.new_lines | {WHOLE_FILE} for file in files}
    return sorted({each for each in found if new_lines.get(each.file, set()) & {each.line, *each.causes}})


def compile_alone(root: Path, paths: Sequence[str], build: Path) -> List[Finding]:
    compiler = LoneCompiler(root, build)
    with ThreadPoolExecutor(os.cpu_count()) as executor:
        return [finding for each in executor.map(compiler.check, compiler.sources_among(paths)) for finding in each]


def lint(arguments: argparse.Namespace) -> int:
    root = arguments.root.resolve()
    began = time.monotonic()
    if not (root / ".git").exists():
        raise CannotCheck(f"{root} is no git checkout, so its files cannot be listed")
    paths = list_files(root, arguments.paths)
    if arguments.changed and (names := changed_files(root)) is not None:
        paths = sorted(names.intersection(paths))
    files = read_files(root, paths, arguments.whole)
    changed = [file for file in files if file.new_lines]
    build = None if arguments.fast else arguments.build or find_build(root)
    problems = [str(each) for each in check_all(root, changed, build, arguments.seconds)]
    problems += map(str, simple_checks.check_test_imports(files))  # in all lines: the record knows many such imports
    if arguments.alone and build:  # also the files that have only lost lines, such as an include
        problems += map(str, compile_alone(root, paths, build))
    if not arguments.paths:
        problems += [*simple_checks.check_commits(root), *simple_checks.check_mutants(root)]
    new = sum(file.is_new for file in changed)
    print("".join(f"{line}\n" for line in problems), end="")
    print(f"lint: {len(problems)} findings in {new} new and {len(changed) - new} changed files, "
          f"{time.monotonic() - began:.1f} s")
    return 1 if problems else 0


def main() -> int:
    try:
        return lint(parse_arguments())
    except CannotCheck as error:
        print(f"lint: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
