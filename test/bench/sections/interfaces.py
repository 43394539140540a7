"""One server and one synchronous client, through each protocol, with values of sizes that no other section uses."""

import base64
import contextlib
import http.client
import json
import time
from collections.abc import Iterator

from comparison import processes
from comparison.ensembles import Ensemble, Site, path_of_last_node
from comparison.figures import Figure
from comparison.lab import SYSTEMS, Lab, Report
from harness.certificates import Authority

ENTRY_COUNT = 20
SIZES = {"37 B": 37, "300 kB": 300_000}


def run_json(server: Ensemble, is_write: bool, root: str, size: int, seconds: float) -> Report:
    member = server.members[0]
    fields = {"key": path_of_last_node(ENTRY_COUNT, root).encode(), **({"value": b"x" * size} if is_write else {})}
    body = json.dumps({name: base64.b64encode(value).decode() for name, value in fields.items()}).encode()
    with contextlib.closing(http.client.HTTPConnection(member.site.client_host, member.client_port, timeout=30)) as link:
        count, cpu_before, end = 0, processes.cpu_seconds(member.process.pid), time.monotonic() + seconds
        while time.monotonic() < end:
            link.request("POST", "/v3/kv/put" if is_write else "/v3/kv/range", body)
            response = link.getresponse()
            if len(answer := response.read()) < (0 if is_write else size) or response.status != 200:
                raise SystemExit(f"{server.name} has answered with status {response.status}: {answer[:200]!r}")
            count += 1
    return {"server_cpu_us_per_operation": 1e6 * (processes.cpu_seconds(member.process.pid) - cpu_before) / count}


def measure_system(lab: Lab, system: str, server: Ensemble, authority_file: str) -> Iterator[Figure]:
    def run(interface: str, is_write: bool, size: int, seconds: float) -> Report:
        if interface == "JSON":
            return run_json(server, is_write, f"/{size}", size, seconds)
        return server.run("--operation", server.write_operation if is_write else server.read_operation, "--connections", 1,
                          "--root", f"/{size}", "--nodes", ENTRY_COUNT, "--payload", size, "--skip-load", "--seconds", seconds,
                          *(["--cacert", authority_file] if interface == "TLS" else []))

    for size in SIZES.values():
        server.fill(ENTRY_COUNT, f"/{size}", size)
    lab.warm_up(server, "--cacert", authority_file)
    for interface in ("without TLS", "TLS", *(["JSON"] if server.has_keys else [])):
        for is_write in (False, True):
            for label, size in SIZES.items():
                report = lab.median(lambda: run(interface, is_write, size, lab.seconds / 2))
                yield Figure(interface, f"{'write' if is_write else 'read'} {label}", system,
                             report["server_cpu_us_per_operation"], "µs")


def measure(lab: Lab) -> Iterator[Figure]:
    authority = Authority(lab.directory / "tls")
    site = Site(key_file=authority.issue("server") + ".pem")
    for system in SYSTEMS:
        with lab.running(system, 1, [site]) as server:
            yield from measure_system(lab, system, server, authority.certificate)
