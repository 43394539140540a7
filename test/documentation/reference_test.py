"""The pages in docs/reference follow from the programs: reference_test.py CONCLAVED [--write]

The settings come from conf/conclave.cfg, which a unit test compares with their table; the flags from the help texts; and the
metrics from a running ensemble.
"""

import re
import subprocess
import sys
import urllib.request
from pathlib import Path

from harness import ROOT, testbed
from harness.certificates import Authority
from harness.ensembles import Ensemble

REMEDY = "cmake --build --preset dev --target reference-pages"
WRITES = "--write" in sys.argv

SETTINGS_INTRODUCTION = (
    '<a id="configuration-keys"></a>\n\n'
    "This page lists the settings in the configuration file of `conclaved`. The file has the same syntax as ZooKeeper's "
    "`zoo.cfg`, and the [sample configuration file](../../conf/conclave.cfg) explains that syntax."
)
FLAGS_INTRODUCTION = (
    "This page shows the `--help` output of each program. The section `etcd` covers `conclave-etcd`, Conclave's drop-in "
    "replacement for etcd, whose executable is named `etcd`. For the commands of `conclave`, see [the shell](../shell.md)."
)
METRICS_INTRODUCTION = (
    "This page lists the Prometheus metrics that a leader exports. [Monitor](../monitor.md) explains how to scrape the "
    "metrics."
)
ZOOKEEPER_METRICS_INTRODUCTION = (
    "The admin endpoint also exports the following metrics, which have the same names and meanings as in ZooKeeper. Times "
    "are in milliseconds. The `key` label of a quota metric is the name of the top-level znode under which the quota is "
    "set."
)


def table(heads, rows):
    return "".join(f"| {' | '.join(row)} |\n" for row in (heads, ["---"] * len(heads), *rows))


def escaped(text):
    return re.sub(r"([|*<~])", r"\\\1", text)


def key_sections():
    _, *topics = re.split(r"\n# --- (.*?) -+\n", (ROOT / "conf/conclave.cfg").read_text())
    for title, body in zip(topics[::2], topics[1::2]):
        introduction, rows = "", []
        for paragraph in body.strip().split("\n\n"):
            text = escaped("\n".join(re.findall(r"^#(?: (.*))?$", paragraph, re.MULTILINE)))
            keys = re.findall(r"^(#?)([^#\s=]+)=(.*)", paragraph, re.MULTILINE)
            if not keys:
                introduction += f"{text}\n\n"
            for is_default, key, value in keys:
                rows.append((f"`{key}`", value and f"`{value}`{'' if is_default else ' in the sample'}", " ".join(text.split())))
        yield title, introduction + table(("setting", "default", "meaning"), rows)


def output_of(program, *arguments):
    return subprocess.check_output([Path(testbed.PROGRAM).with_name(program), *arguments], text=True, env={"HOME": "~"})


def flag_sections():
    commands = re.findall(r"^  (?!help)([a-z-]+)  ", output_of("conclaved", "--help").partition("Commands:")[2], re.MULTILINE)
    for words in (["conclaved"], *(["conclaved", each] for each in commands), ["etcd"], ["conclave"]):
        yield " ".join(words), f"```text\n{output_of(*words, '--help').strip()}\n```\n"


def metrics_at(port):
    """The type, the labels and the help of each metric, by its name. The labels are None while it has no sample."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as answer:
        families = answer.read().decode().split("# HELP ")[1:]
    metrics = {}
    for family in families:
        name, meaning, kind = re.match(r"(\S+) (.*)\n# TYPE \S+ (\w+)", family).groups()
        labels = sorted(set(re.findall(r'[{,](\w+)="', family)) - {"le", "quantile"})
        metrics[name] = (kind, ", ".join(labels) if f"\n{name}" in family else None, escaped(meaning))
    return metrics


def metric_table(metrics):
    return table(("metric", "type", "labels", "meaning"), [(f"`{name}`", *metrics[name]) for name in sorted(metrics)])


def takeover_table():
    """From the source, because only a server that follows a ZooKeeper shows them."""
    source = (ROOT / "server/tools/from_zookeeper/takeover/status.cpp").read_text()
    return metric_table({f"conclave_takeover_{name}": ("gauge", "", meaning)
                         for name, meaning in re.findall(r'gauge\(\s*"(\w+)",\s*"(.*?)"', source)})


class ReferenceTest(testbed.TestCase):
    def assert_page(self, name, title, introduction, sections):
        text = f"# {title}\n\n<!-- Written by: {REMEDY} -->\n\n{introduction}\n"
        text += "".join(f"\n## {heading}\n\n{body}" for heading, body in sections)
        page = ROOT / f"docs/reference/{name}.md"
        if WRITES:
            page.write_text(text)
        self.assertEqual(page.read_text(), text, f"to write it again: {REMEDY}")

    def test_the_page_of_keys_follows_from_the_sample(self):
        self.assert_page("configuration", "Configuration settings", SETTINGS_INTRODUCTION, key_sections())

    def test_the_page_of_flags_follows_from_the_help(self):
        self.assert_page("flags", "Flags", FLAGS_INTRODUCTION, flag_sections())

    def test_the_page_of_metrics_follows_from_an_ensemble(self):
        authority = Authority(Path(self.scratch, "keys"))
        ensemble = Ensemble(self, {"admin.enableServer": "true", "sslQuorum": "true",
                                   "ssl.quorum.keyStore.location": authority.issue("servers") + ".pem",
                                   "ssl.quorum.trustStore.location": authority.certificate})
        for node in ensemble.nodes:
            node.settings.update({"admin.serverPort": testbed.free_port(), "etcd.clientPort": testbed.free_port()})
        ensemble.start()
        leader = ensemble.leader()
        # Some metrics exist only once there is something to count.
        for command in ("create /app", "setquota -n 5 /app", "setquota -readRate 1000 /app", "kv put key value"):
            output_of("conclave", "-s", leader.connect_string, *command.split())
        output_of("conclaved", "backup", "-a", f"127.0.0.1:{leader.settings['admin.serverPort']}", f"{self.scratch}/backup")
        sources = ("server/ports/admin/metrics/*.cpp", "server/core/**/status.hpp", "server/core/**/metrics.hpp")
        declared = {name for pattern in sources for file in ROOT.glob(pattern)
                    for name in re.findall(r'"(conclave_\w+)"', file.read_text())}

        def complete_metrics():
            output_of("conclave", "-s", leader.connect_string, "set", "/app", "x")
            pages = [metrics_at(leader.settings[each]) for each in ("admin.serverPort", "etcd.clientPort")]
            return declared <= pages[0].keys() and all(None not in row for page in pages for row in page.values()) and pages

        metrics, for_etcd = testbed.await_that(complete_metrics, "the leader shows each metric of the source")
        own = {name: each for name, each in metrics.items() if not each[2].startswith("ZooKeeper metric")}
        inherited = [(kind, ", ".join(f"`{name}`" for name in sorted(metrics.keys() - own.keys()) if metrics[name][0] == kind))
                     for kind in ("gauge", "counter", "summary")]
        self.assert_page("metrics", "Metrics", METRICS_INTRODUCTION, [
            ("The admin endpoint", metric_table(own)),
            ("ZooKeeper's names", f"{ZOOKEEPER_METRICS_INTRODUCTION}\n\n{table(('type', 'metrics'), inherited)}"),
            ("The port for etcd clients", metric_table(for_etcd)),
            ("While a server follows ZooKeeper", takeover_table())])


if __name__ == "__main__":
    sys.argv = [each for each in sys.argv if each != "--write"]
    testbed.main()
