"""Draws rows of the tables as bars."""

from pathlib import Path

import matplotlib
from matplotlib import figure

from comparison.figures import KEYS, ZNODES, Tables, row_of, text_of

COLOURS = {"ZooKeeper": "#9aa3ad", ZNODES: "#2563eb", "etcd": "#9aa3ad", KEYS: "#2563eb"}
# The rows that the chart of a table shows, side by side.
CHARTS = {
    "requests": [(f"three servers, writes, {load}", "CPU") for load in ("64 × 16", "64 × 1", "1 × 1")],
    "sizes": [("1,000,000", quantity) for quantity in ("CPU per read", "CPU per write", "bytes to disk per write")],
    "failures": [("leader killed", "write outage"), ("follower 100,000 writes behind", "first answer")],
}


def draw(tables: Tables, folder: Path) -> None:
    matplotlib.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "conclave", "font.size": 9})
    for name in CHARTS.keys() & tables.keys():
        chart = figure.Figure(figsize=(9, 1.7), layout="constrained")
        for axes, (subject, quantity) in zip(chart.subplots(1, len(CHARTS[name]), sharey=True), CHARTS[name]):
            cells = list(row_of(tables[name], subject, quantity).values())[::-1]
            bars = axes.barh([each.column for each in cells], [each.value for each in cells],
                             color=[COLOURS[each.column] for each in cells])
            axes.bar_label(bars, [text_of(each) for each in cells], padding=3)
            axes.set_title(f"{subject}: {quantity}", loc="left", fontsize=9)
            axes.set(xticks=[], xmargin=0.4, frame_on=False)
            axes.tick_params(left=False)
        chart.savefig(folder / f"{name}.svg", metadata={"Date": None, "Creator": None})
