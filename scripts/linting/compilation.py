"""Compiles each file alone, with warnings as errors, as the preset `dev` does.

The other builds put the files of a module into one compilation, where a file can use the includes and the private
functions of its neighbours.
"""

import re
import shlex
from pathlib import Path
from typing import List, Sequence

from .clang_tidy import PLUGIN_SOURCE, nearest, read_commands
from .findings import WHOLE_FILE, Finding, run

ERROR = re.compile(r"\b(fatal )?error: ")


def options_of(command: str) -> List[str]:
    """The compiler and its options, without those that name its input and output."""
    words = shlex.split(command)
    return words[:min(words.index(each) for each in ("-o", "-c") if each in words)]


class LoneCompiler:
    def __init__(self, root: Path, build: Path) -> None:
        self.root = root
        self.commands = read_commands(root, build)

    def sources_among(self, paths: Sequence[str]) -> List[str]:
        """The plugin of clang-tidy is compiled alone in any case."""
        return [path for path in paths if path.endswith((".cpp", ".hpp")) and self.root / path != PLUGIN_SOURCE]

    def check(self, path: str) -> List[Finding]:
        # g++ warns of `#pragma once` in a main file.
        source = ["-include", path, "-xc++", "/dev/null"] if path.endswith(".hpp") else [path]
        said = run([*options_of(nearest(self.commands, path)), "-fsyntax-only", "-Werror", *source], self.root)
        return [Finding(path, WHOLE_FILE, f"does not compile alone: {line}") for line in said if ERROR.search(line)][:1]
