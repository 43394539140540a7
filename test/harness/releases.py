"""The earlier releases, and their programs as scripts/build-releases.sh leaves them."""

import os
import re

from harness import ROOT

FOLDER = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "conclave", "releases")
CHANGELOG = ROOT / "CHANGELOG.md"
RELEASES = re.findall(r"^## ([\d.]+) \(commit \w+\)$", CHANGELOG.read_text(encoding="utf-8"), re.MULTILINE)[::-1]


def since(first):
    return RELEASES[RELEASES.index(first):]


def program_of(version, name="conclaved"):
    path = os.path.join(FOLDER, version, "bin", name)
    if not os.access(path, os.X_OK):
        raise AssertionError(f"{path} is missing: run scripts/build-releases.sh {version}")
    return path
