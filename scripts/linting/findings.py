"""Shared by the checks of scripts/lint.py: their findings, and a way to run other programs."""

import os
import re
import subprocess
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional, Sequence, Tuple

WHOLE_FILE = 0
"""The line of a finding that says why its file was not checked."""


class CannotCheck(Exception):
    """A program or a build directory that the lint step needs is missing or does not work."""


class Finding(NamedTuple):
    file: str
    """Relative to the root of the repository."""
    line: int
    text: str
    causes: Tuple[int, ...] = ()
    """Earlier lines that lead to the fault. A new one among them makes it a new fault."""

    def __str__(self) -> str:
        return f"{self.file}: {self.text}" if self.line == WHOLE_FILE else f"{self.file}:{self.line}: {self.text}"


def run(command: Sequence[str], root: Path, variables: Optional[Dict[str, str]] = None) -> List[str]:
    """The lines that a program prints; its exit code must say only whether it found something."""
    try:
        done = subprocess.run(command, cwd=root, capture_output=True, text=True, errors="replace", check=False,
                              env={**os.environ, **(variables or {})})
    except FileNotFoundError as error:
        raise CannotCheck(f"{command[0]} is not installed: run scripts/install-dependencies.sh") from error
    if done.returncode not in (0, 1) or "Traceback (most recent call last)" in done.stderr:
        raise CannotCheck(f"{command[0]} has failed with exit code {done.returncode}:\n{(done.stdout + done.stderr)[-2000:]}")
    return (done.stdout + done.stderr).splitlines()


def check_configuration(command: Sequence[str], root: Path) -> None:
    """Runs a command that only reads the configuration of a tool. With a broken one, clang's tools check nothing, and
    their exit code is that of a finding."""
    errors = [line for line in run(command, root) if re.search(r"\b[Ee]rror[: ]", line)]
    if errors:
        raise CannotCheck(f"{command[0]} cannot read its configuration: {errors[0]}")
