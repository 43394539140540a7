#!/usr/bin/env python3
"""Measures Conclave beside ZooKeeper and etcd, prints the tables, and writes them into docs/performance.md and README.md.
scripts/measure.sh builds the programs first. Nothing else should run on the machine."""

import argparse
import dataclasses
import importlib
import shutil
import signal
import sys
import tempfile
import time
import traceback
from pathlib import Path

from comparison import figures, machine, pages, processes
from comparison.arguments import names
from comparison.lab import SYSTEMS, Lab
from harness.etcd.etcd_programs import FOLDER as ETCD_FOLDER
from sections import gray_failures, production

SECTIONS = ("production", "requests", "interfaces", "sizes", "failures", "footprint", "moves", "clients", "shell", "admin",
            "tenants", "tenant_loads")
# These take hours together. They run only on request, and their tables are only printed.
FURTHER_SECTIONS = ("gray_failures", "distance", "greedy", "beyond_memory", "parents", "lists", "logins", "login_storm",
                    "profile")
# The long sections can be measured in parts.
ROWS = {"production": production.ROWS, "gray_failures": gray_failures.ROWS, "sizes": ()}
COLUMNS = dict(zip(("zookeeper", "znodes", "etcd", "keys"), SYSTEMS))
DESCRIPTORS = 20_000


def arguments(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--only", type=names(SECTIONS + FURTHER_SECTIONS), default=",".join(SECTIONS),
                        help=f"the other tables stay as they are; further ones to print: {', '.join(FURTHER_SECTIONS)}")
    for option, allowed in ("--rows", [row for rows in ROWS.values() for row in rows]), ("--systems", COLUMNS):
        parser.add_argument(option, type=names(allowed), help=f"with --only {' or '.join(ROWS)}, some of {', '.join(allowed)}")
    parser.add_argument("--programs", type=Path, default=pages.ROOT / "build/release/bin", help="folder of Conclave's programs")
    parser.add_argument("--etcd", type=Path, default=ETCD_FOLDER / "etcd", help="the program, with etcdctl beside it")
    parser.add_argument("--directory", default="/var/tmp", help="for the servers' data; must be on a real disk")
    parser.add_argument("--seconds", type=float, default=2, help="length of a run")
    parser.add_argument("--repeat", type=int, default=3, help="runs of the same kind; the median counts")
    parser.add_argument("--scale", type=float, default=1, help="factor for the amounts of data; any other than 1 writes no file")
    parser.add_argument("--print", action="store_true", help="write no file")
    given = parser.parse_args(words)
    known_rows = ROWS.get(",".join(given.only))
    if (given.rows or given.systems) and (known_rows is None or not set(given.rows or ()) <= set(known_rows)):
        parser.error(f"--rows and --systems select cells of one table; add --only {' or --only '.join(ROWS)}, whichever has them")
    given.print |= given.scale != 1
    rewritten = set() if given.print else set(given.only) & set(SECTIONS)
    # The page has one description of the machine for all tables.
    if 0 < len(rewritten) < len(SECTIONS) and machine.hardware() not in pages.PERFORMANCE.read_text(encoding="utf-8"):
        parser.error(f"the other tables were not measured on this machine ({machine.hardware()}); add --print, or omit --only")
    return given


def conditions(lab: Lab) -> str:
    systems = [lab.make(each) for each in ("ZooKeeper", "etcd", figures.ZNODES)]
    lines = [*machine.description(lab.directory), *(f"{each.name}: {each.version()} ({each.settings()})" for each in systems),
             f"the median of {lab.repeat} runs of {lab.seconds:g} s on the same servers, unless a section says otherwise"]
    return "".join(f"- {line}\n" for line in lines)


def publish(measured: figures.Tables, setup: str) -> None:
    from comparison import charts  # the tests import this file, and have no matplotlib

    figures.write(pages.FIGURES, {**figures.read(pages.FIGURES), **measured})
    tables = figures.read(pages.FIGURES)
    blocks = {**pages.blocks_of(tables), "conditions": setup}
    for page in pages.PAGES:
        page.write_text(pages.filled(page.read_text(encoding="utf-8"), blocks), encoding="utf-8")
    charts.draw_latency(tables["production"], pages.FIGURES.with_name("latency.svg"))


def run_section(name: str, lab: Lab) -> list[figures.Figure]:
    """Returns no figures after a failure, so that the other sections still run."""
    began, directory = time.monotonic(), Path(tempfile.mkdtemp(prefix=f"conclave-{name}-", dir=lab.directory))
    try:
        measured = list(importlib.import_module(f"sections.{name}").measure(dataclasses.replace(lab, directory=directory)))
    except (Exception, SystemExit):
        print(f"{traceback.format_exc()}The section {name} has failed. Its files stay in {directory}.\n", flush=True)
        return []
    shutil.rmtree(directory)
    print(f"{name}, {time.monotonic() - began:.0f} s\n\n{pages.table(measured)}", flush=True)
    return measured


def main() -> None:
    given = arguments(sys.argv[1:])
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped then, too
    processes.raise_descriptor_limit(DESCRIPTORS)
    lab = Lab(given.programs.resolve(), given.etcd, Path(given.directory).resolve(), given.seconds, given.repeat, given.scale,
              given.rows or (), [COLUMNS[each] for each in given.systems or COLUMNS])
    setup, failed = conditions(lab), []
    print(setup)
    for name in given.only:
        if not (measured := run_section(name, lab)):
            failed.append(name)
        elif name in SECTIONS and not given.print:
            if given.rows or given.systems:
                measured = figures.merged(figures.read(pages.FIGURES).get(name, []), measured)
            publish({name: measured}, setup)
    if failed:
        sys.exit(f"some sections have failed, and keep their old tables; repeat them with --only {','.join(failed)}")


if __name__ == "__main__":
    main()
