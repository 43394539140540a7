"""Calls conclave-bench."""

import json
import pathlib
import shlex
import subprocess
import sys


class Bench:
    """The benchmark program."""

    def __init__(self, program):
        self.program = pathlib.Path(program).resolve()
        if not self.program.exists():
            raise SystemExit(f"there is no {program}; build it, or give --programs")

    def run(self, *arguments):
        """One run. Its report as a dictionary; ends the comparison when the run failed."""
        command = [str(self.program), "--json", *map(str, arguments)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise SystemExit(f"{shlex.join(command)} failed\n{done.stderr}")
        print(f"  {done.stdout}", end="", file=sys.stderr, flush=True)
        return json.loads(done.stdout)
