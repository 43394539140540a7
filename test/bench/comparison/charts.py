"""Draws the latency of the production workload over time."""

from pathlib import Path

import matplotlib
from matplotlib import figure, ticker

from comparison.figures import KEYS, OVER_TIME, ZNODES, Figure

COLOURS = {"ZooKeeper": "#9aa3ad", ZNODES: "#2563eb", "etcd": "#9aa3ad", KEYS: "#2563eb"}


def draw_latency(figures: list[Figure], path: Path) -> None:
    matplotlib.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "conclave", "font.size": 9})
    chart = figure.Figure(figsize=(9, 2.6), layout="constrained")
    chart.suptitle("p99 latency in each second: three servers, 1,000 writes/s of 4.5 kB", x=0.01, ha="left", fontsize=9)
    for axes, systems in zip(chart.subplots(1, 2, sharey=True), (("ZooKeeper", ZNODES), ("etcd", KEYS))):
        for system in systems:
            points = [(float(each.quantity), each.value) for each in figures
                      if (each.subject, each.column) == (OVER_TIME, system)]
            axes.semilogy(*zip(*points), color=COLOURS[system], linewidth=1, label=system)
        axes.set(xlabel="seconds", xmargin=0, ylim=(0.5, 1000))
        axes.yaxis.set_major_formatter(ticker.StrMethodFormatter("{x:,.0f} ms"))
        axes.minorticks_off()
        axes.grid(axis="y", linewidth=0.3)
        axes.spines[["top", "right"]].set_visible(False)
        axes.legend(loc="upper right", ncols=2, frameon=False)
    chart.savefig(path, metadata={"Date": None, "Creator": None})
