"""The programs of earlier releases, as scripts/build-releases.sh leaves them."""

import os

FOLDER = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "conclave", "releases")


def program_of(version, name="conclaved"):
    path = os.path.join(FOLDER, version, "bin", name)
    if not os.access(path, os.X_OK):
        raise AssertionError(f"{path} is missing: run scripts/build-releases.sh")
    return path
