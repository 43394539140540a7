"""Finds the files that a change may have touched.

CI gets a fresh clone, and is not told which commits have passed before. So the base lies further back than any one
submission reaches. The tests and the lint step use the same base.
"""

import os
import re
import subprocess
from pathlib import Path
from typing import List, NamedTuple, Optional

BASE_VARIABLE = "CONCLAVE_BASE"
COMMIT_COUNT_MIN = 60
AGE_MIN_S = 24 * 3600
RELEASE = re.compile(r"^## [\d.]+ \(commit (\w+)\)$", re.MULTILINE)


class Change(NamedTuple):
    base: str
    files: List[str]
    """Relative to the root, with the deleted files, and with the changes that are not committed."""


def git(root: Path, *arguments: str) -> Optional[str]:
    """Returns None if the command fails, or if git is not installed."""
    try:
        done = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        return None
    return done.stdout.strip() if done.returncode == 0 else None


def newest_release(root: Path) -> Optional[str]:
    changelog = root / "CHANGELOG.md"
    found = RELEASE.search(changelog.read_text(encoding="utf-8")) if changelog.exists() else None
    return git(root, "rev-parse", "--verify", f"{found[1]}^{{commit}}") if found else None


def guess_base(root: Path) -> Optional[str]:
    """Goes back by a day and by 60 commits at least, and to where the branch has left origin/main. A release has passed
    all tests, so the search ends there. Returns None if the history ends first, as in a shallow clone."""
    commits = [line.split() for line in (git(root, "log", "--first-parent", "--format=%H %ct") or "").splitlines()]
    release = newest_release(root)
    for count, (commit, time) in enumerate(commits):
        if commit == release:
            return commit
        if count >= COMMIT_COUNT_MIN and int(commits[0][1]) - int(time) >= AGE_MIN_S:
            return git(root, "merge-base", commit, "origin/main") or commit
    return None


def find_change(root: Path) -> Optional[Change]:
    """Returns None if the base is unknown: every file may have changed then."""
    named = os.environ.get(BASE_VARIABLE) or guess_base(root)
    base = named and git(root, "rev-parse", "--short", "--verify", "--end-of-options", f"{named}^{{commit}}")
    if not base:
        return None
    changed = git(root, "diff", "-z", "--name-only", "--no-renames", base, "--")
    new = git(root, "ls-files", "-z", "--others", "--exclude-standard")
    if changed is None or new is None:
        return None
    return Change(base, sorted({*changed.split("\0"), *new.split("\0")} - {""}))
