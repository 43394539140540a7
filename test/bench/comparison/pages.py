"""Writes figures as Markdown tables, between the lines `<!-- measured: NAME -->` and `<!-- end -->` of a page."""

import re
from collections.abc import Sequence
from pathlib import Path

from comparison.figures import COUNTERPARTS, OVER_TIME, Figure, Tables, rounded, row_of, text_of

ROOT = Path(__file__).resolve().parents[3]
PERFORMANCE = ROOT / "docs/performance.md"
PAGES = (PERFORMANCE, ROOT / "README.md")
FIGURES = ROOT / "docs/performance/figures.csv"

# The rows of the README: each label with its table, subject and quantity.
WRITES = "production", "1,000 writes/s of 4.5 kB"
HEADLINES = {
    "1,000 writes/s of 4.5 kB: p99 latency": (*WRITES, "write p99"),
    "— CPU per write, all servers": (*WRITES, "CPU per write"),
    "peak throughput, writes of 100 bytes": ("requests", "three servers, writes, 64 × 16", "rate"),
    "write outage after `kill -9` of the leader": ("failures", "leader killed", "write outage"),
    "a million entries on one server: largest heap": ("sizes", "1,000,000", "largest heap"),
    "— disk bytes per write": ("sizes", "1,000,000", "bytes to disk per write"),
}


def beats_conclave(figure: Figure, row: dict[str, Figure]) -> bool:
    ours = row.get(COUNTERPARTS.get(figure.column, ""))
    if ours is None:
        return False
    return rounded(figure) > rounded(ours) if figure.unit == "/s" else rounded(figure) < rounded(ours)


def cell(row: dict[str, Figure], column: str) -> str:
    if column not in row:
        return ""
    return f"**{text_of(row[column])}**" if beats_conclave(row[column], row) else text_of(row[column])


def table(figures: Sequence[Figure]) -> str:
    """Rows and columns have the order of their first figures."""
    columns = list(dict.fromkeys(each.column for each in figures))
    lines = [["", *columns], ["---", *("---:" for _ in columns)]]
    for subject in dict.fromkeys(each.subject for each in figures if each.subject != OVER_TIME):
        for index, quantity in enumerate(dict.fromkeys(each.quantity for each in figures if each.subject == subject)):
            label = f"— {quantity}" if index else f"{subject}: {quantity}".removesuffix(": ")
            lines.append([label, *(cell(row_of(figures, subject, quantity), each) for each in columns)])
    return "".join(f"| {' | '.join(line)} |\n" for line in lines)


def blocks_of(tables: Tables) -> dict[str, str]:
    blocks = {name: table(figures) for name, figures in tables.items()}
    if all(name in tables for name, *_ in HEADLINES.values()):
        blocks["headlines"] = table([each._replace(subject=label, quantity="") for label, (name, *row) in HEADLINES.items()
                                     for each in row_of(tables[name], *row).values()])
    return blocks


def filled(page: str, blocks: dict[str, str]) -> str:
    """Blocks of the page that are not given stay as they are."""
    return re.sub(r"(<!-- measured: (\S+) -->\n\n)(.*?)(?=\n<!-- end -->)",
                  lambda found: found[1] + blocks.get(found[2], found[3]), page, flags=re.DOTALL)
