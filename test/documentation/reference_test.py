"""The pages in docs/reference follow from the programs: reference_test.py CONCLAVED [--write]

The settings come from conf/conclave.cfg, which a unit test compares with their table; the flags and the shell's commands
from the help texts; the HTTP API from openapi.json; and the metrics from a running ensemble.
"""

import json
import re
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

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
    "This page shows the `--help` output of each program. The section `etcd` covers `conclave-etcd`. "
    "The commands of `conclave` have [their own page](commands.md)."
)
METRICS_INTRODUCTION = (
    "This page lists the Prometheus metrics that a leader exports. [Monitor](../monitor.md) explains how to scrape the "
    "metrics."
)
ZOOKEEPER_METRICS_INTRODUCTION = (
    "The admin endpoint also exports the following metrics, which have the same names and meanings as in ZooKeeper. Times "
    "are in milliseconds. The `key` label of a quota metric is the name of the top-level znode under which the quotas "
    "are added up."
)
COMMANDS_INTRODUCTION = (
    "This page lists the commands of `conclave`, and `conclave help COMMAND` shows an example of each. "
    "[Flags](flags.md#conclave) lists the options that all commands accept, and [The shell](../shell.md) explains connections, "
    "scripts and exit codes."
)
API_INTRODUCTION = (
    "This page lists the routes of [the admin endpoint](../admin.md). The endpoint serves their OpenAPI description, which "
    "also has the fields of each response, at `/v1/openapi.json`."
)
RIGHTS = {
    "public": "Every caller may use the route.",
    "read": "Every caller may use the route, unless [authorization](../admin.md#authorization) restricts it or its data.",
    "write": "The route needs `admin.enableWrites`, and a user or an operator. ACLs apply.",
    "write keys": "The route needs `admin.enableWrites` and an operator.",
    "backup": "The route needs an operator, or a user to whom the ACL of `/` grants all permissions.",
    "operator": "The route needs an operator.",
}
# OpenAPI says only that a route needs credentials. The name of its response 403 tells whose credentials suffice.
RIGHTS_BY_REFUSAL = {"WriteDenied": "write", "KeyWriteDenied": "write keys", "BackupDenied": "backup"}
API_TOPICS = {"health": "Health and metrics", "server": "Server and ensemble", "nodes": "Znodes", "sessions": "Sessions",
              "why": "Diagnosis", "keys": "etcd keys", "tenants": "Tenants"}

type JsonObject = dict[str, Any]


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


def help_list(lines: str) -> str:
    """The meaning of an option begins on the next line if its name is long, and may take several lines."""
    rows = re.findall(r"^  (\S.*?)\s{2,}(.*(?:\n {3,}.*)*)", lines, re.MULTILINE)
    return "\n".join(f"- `{name}`: {escaped(' '.join(meaning.split()))}" for name, meaning in rows)


def command_text(name: str) -> str:
    # `conclave backup --help` would show the help of conclaved, which the page of flags has.
    usage, *blocks = output_of("conclave", "help", name).strip().split("\n\n")
    parts = [f"### {name}", f"`{usage.removeprefix('Usage: conclave ')}`"]
    for block in blocks:
        title, _, lines = block.partition("\n")
        if title == "Examples:":
            examples = [each.strip() for each in lines.splitlines()]
            if len(examples) > 1:  # A single example adds little to the usage line.
                parts.append("\n".join(["```sh", *examples, "```"]))
        elif title in ("Actions:", "Options:"):
            has_two_lists = any(each.startswith("Actions:") for each in blocks)
            parts += [title, help_list(lines)] if has_two_lists else [help_list(lines)]
        else:
            parts.append(escaped(" ".join(block.split())))
    return "\n\n".join(parts) + "\n"


def command_sections() -> Iterator[tuple[str, str]]:
    for title, rows in re.findall(r"^(\S.*)\n((?:  .*\n)+)", output_of("conclave", "help"), re.MULTILINE):
        yield title, "\n".join(command_text(row.split()[0]) for row in rows.splitlines())


def shared_name(item: JsonObject) -> str:
    """The name of the component to which an item refers, or the empty string if the item is written out."""
    return item.get("$ref", "").rpartition("/")[2]


def field_text(name: str, schema: JsonObject, notes: list[str], meaning: str) -> str:
    notes = [*notes, *(f"`{each}`" for each in schema.get("enum", []))]
    if "maximum" in schema:
        notes.append(f"{schema['minimum']} to {schema['maximum']}")
    if schema.get("type") == "boolean":
        notes.append("flag")
    elif "default" in schema:
        notes.append(f"default `{schema['default']}`")
    return f"- `{name}`" + (f" ({', '.join(notes)})" if notes else "") + (f": {escaped(meaning)}" if meaning else "")


def parameter_text(parameter: JsonObject) -> str:
    notes = [] if parameter["in"] == "query" else [f"in the {parameter['in']}"]
    if parameter.get("required") and parameter["in"] != "path":
        notes.append("required")
    return field_text(parameter["name"], parameter["schema"], notes, parameter.get("description", ""))


def body_fields(route: JsonObject, schemas: JsonObject) -> Iterator[str]:
    schema = route.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
    schema = schemas.get(shared_name(schema), schema)
    for name, field in schema.get("properties", {}).items():
        meaning = field.get("description", "")
        if item := schemas.get(shared_name(field.get("items", {}))):
            meaning = f"{meaning} A list of objects with {', '.join(f'`{each}`' for each in item['properties'])}.".strip()
        yield field_text(name, field, ["JSON", *(["required"] if name in schema.get("required", []) else [])], meaning)


def rights_of(route: JsonObject) -> str:
    if "For operators" in route["summary"]:  # The backup of a tenant shares its response 403 with the other backups.
        return "operator"
    if "security" in route:
        return RIGHTS_BY_REFUSAL.get(shared_name(route["responses"]["403"]), "operator")
    return "read" if "401" in route["responses"] else "public"


def route_text(title: str, route: JsonObject, components: JsonObject) -> str:
    parameters = route.get("parameters", [])
    shared = [components["parameters"][name] for name in map(shared_name, parameters) if name]
    queries = ", ".join(f"`{each['name']}`" for each in shared if each["in"] == "query")
    responses = sorted(route["responses"].items())
    facts = f"Rights: {rights_of(route)}. Statuses: {', '.join(status for status, _ in responses)}."
    rows = [*(parameter_text(each) for each in parameters if not shared_name(each)), *body_fields(route, components["schemas"])]
    rows += [f"- Status {status}: {escaped(each['description'])}" for status, each in responses
             if not shared_name(each) and status != "200" and each["description"] not in ("Done.", "Deleted.")]
    parts = [f"### {title}", escaped(route["summary"].replace(" Operators only.", "")),
             facts + (f" Common parameters: {queries}." if queries else ""), "\n".join(rows)]
    return "\n\n".join(filter(None, parts)) + "\n"


def api_sections() -> Iterator[tuple[str, str]]:
    api = json.loads((ROOT / "server/ports/admin/assets/openapi.json").read_text())
    components = api["components"]
    routes = [(f"{method.upper()} {path}", route) for path, methods in api["paths"].items() for method, route in methods.items()]
    yield "Conventions", escaped(api["info"]["description"]) + "\n"
    yield "Rights", table(("rights", "meaning"), RIGHTS.items())
    yield "Common parameters", "".join(f"{parameter_text(each)}\n" for each in components["parameters"].values()
                                       if "description" in each)
    errors = sorted({(status, escaped(components["responses"][name]["description"]))
                     for _, route in routes for status, each in route["responses"].items()
                     if (name := shared_name(each)) and int(status) >= 400})
    yield "Common errors", table(("status", "meaning, depending on the route"), errors)
    # A tag without a title fails here, so that no route is left out.
    topics: dict[str, list[str]] = {title: [] for title in API_TOPICS.values()}
    for title, route in routes:
        topics[API_TOPICS[route["tags"][0]]].append(route_text(title, route, components))
    yield from ((title, "\n".join(texts)) for title, texts in topics.items())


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

    def test_the_page_of_commands_follows_from_the_help(self) -> None:
        self.assert_page("commands", "Shell commands", COMMANDS_INTRODUCTION, command_sections())

    def test_the_page_of_the_http_api_follows_from_its_description(self) -> None:
        self.assert_page("http-api", "HTTP API", API_INTRODUCTION, api_sections())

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
        for command in ("create /app", "setquota -n 5 -b 500 /app", "tenant create red", "setquota -readRate 1000 /app",
                        "kv put key value"):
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
