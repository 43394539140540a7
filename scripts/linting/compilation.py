"""Compiles each file alone, with warnings as errors, as the preset `dev` does.

The other builds put the files of a module into one compilation, where a file can use the includes and the private
functions of its neighbours.
"""

import re
import shlex
import tempfile
from pathlib import Path
from typing import List, Sequence

from .clang_tidy import nearest, read_commands
from .findings import WHOLE_FILE, Finding, run

ERROR = re.compile(r"\b(fatal )?error: ")
AS_IN_DEV = ("-O0", "-g0", "-U_FORTIFY_SOURCE", "-Werror")
# These files are no part of the build: the lint step and the test `install` compile them alone.
OUTSIDE_THE_BUILD = ("scripts/", "test/install/")


def options_of(command: str) -> List[str]:
    """The compiler and its options, without those that name its input and output."""
    words = shlex.split(command)
    return words[:min(words.index(each) for each in ("-o", "-c") if each in words)]


class LoneCompiler:
    def __init__(self, root: Path, build: Path) -> None:
        self.root = root
        self.commands = read_commands(root, build)

    @staticmethod
    def sources_among(paths: Sequence[str]) -> List[str]:
        return [path for path in paths if path.endswith((".cpp", ".hpp")) and not path.startswith(OUTSIDE_THE_BUILD)]

    def check(self, path: str) -> List[Finding]:
        with tempfile.TemporaryDirectory() as folder:
            # g++ warns of `#pragma once` in a main file. It finds unused functions only while it generates code.
            source = ["-fsyntax-only", "-include", path, "-xc++", "/dev/null"] if path.endswith(".hpp") else ["-c", path]
            options = [*options_of(nearest(self.commands, path)), *AS_IN_DEV, *source, "-o", f"{folder}/object.o"]
            said = run(["ccache", *options], self.root)
        return [Finding(path, WHOLE_FILE, f"does not compile alone: {line}") for line in said if ERROR.search(line)][:1]
