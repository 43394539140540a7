"""One module for each section of docs/performance.md. Its function `measure` yields the figures."""

import sys
from pathlib import Path

# Some sections use the servers and clients of the tests.
sys.path += [str(Path(__file__).resolve().parents[2] / each) for each in ("interop", "integration")]
