"""Finds the files that have changed since the last commit that is known to be free of findings."""

import subprocess
from pathlib import Path
from typing import Optional, Set

CLEAN_COMMIT = "scripts/linting/clean-commit.txt"


def changed_files(root: Path) -> Optional[Set[str]]:
    """Includes the changes that are not committed. Returns None if the clone lacks the commit, as a shallow one does."""
    commit = (root / CLEAN_COMMIT).read_text(encoding="utf-8").splitlines()[-1]
    names: Set[str] = set()
    for command in (["diff", "-z", "--name-only", "--no-renames", "--end-of-options", commit, "--"],
                    ["ls-files", "-z", "--others", "--exclude-standard"]):
        done = subprocess.run(["git", *command], cwd=root, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            return None
        names.update(done.stdout.split("\0"))
    return names
