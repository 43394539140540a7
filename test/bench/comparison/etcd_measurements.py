"""The measurements over etcd's API. Each function takes the servers and the settings and returns named figures."""

import asyncio
import base64
import concurrent.futures
import json
import signal
import statistics
import time
import urllib.request
from argparse import Namespace

from comparison import processes
from comparison.ensemble_measurements import kill_leader
from comparison.ensembles import Ensemble, path_of_last_node
from comparison.etcd_servers import ConclaveForEtcdClients
from comparison.measurements import median_of, prefixed

KEYS = ("--nodes", "10000", "--payload", "100")
FLOOD = ("--connections", "64", "--pipeline", "16")
WATCH_COUNT = 10_000
MILLION_SIZE = 1_000_000
MILLION = ("--nodes", str(MILLION_SIZE), "--payload", "100")
LOADERS = ("--connections", "16", "--pipeline", "64")
WINDOW_S = 1  # in which the latencies of ZooKeeper clients are looked at

Figures = dict[str, float]


def throughput(servers: Ensemble, settings: Namespace, operation: str) -> Figures:
    common = ("--operation", operation, *FLOOD, *KEYS, "--skip-load")
    if settings.warm_up > 0:
        servers.run(*common, "--seconds", str(settings.warm_up))
    return median_of([servers.run(*common, "--seconds", str(settings.seconds)) for _ in range(settings.repeat)])


def restart_all(servers: Ensemble) -> None:
    for member in servers.members:
        member.end(signal.SIGTERM)
    for member in servers.members:
        member.launch()
    servers.await_service(servers.members)


def floods(servers: Ensemble, settings: Namespace, prefix: str) -> Figures:
    """Servers are restarted between the two: after many Puts, etcd 3.4 needs several times longer for a Range."""
    servers.run("--operation", "etcd-load", *LOADERS, *KEYS)
    figures = prefixed(f"{prefix}_put", throughput(servers, settings, "etcd-put"))
    restart_all(servers)
    figures.update(prefixed(f"{prefix}_range", throughput(servers, settings, "etcd-range")))
    return figures


def resident(servers: Ensemble, settings: Namespace) -> Figures:
    """After the servers had time to come to rest."""
    time.sleep(settings.settle)
    return dict(processes.resident_kb(servers.members[0].process.pid))


def one(servers: Ensemble, settings: Namespace) -> Figures:
    """The memory of an idle server, then Puts and Ranges with 1,024 of them in flight."""
    servers.start_fresh(1)
    figures = prefixed("idle", resident(servers, settings))
    figures.update(floods(servers, settings, "one"))
    return figures


def three(servers: Ensemble, settings: Namespace) -> Figures:
    servers.start_fresh()
    return floods(servers, settings, "three")


def failover(servers: Ensemble, settings: Namespace) -> Figures:
    servers.start_fresh()
    return kill_leader(servers, settings)


def watches(servers: Ensemble, settings: Namespace) -> Figures:
    servers.start_fresh(1)
    return prefixed("watch", servers.run(
        "--operation", "etcd-watch", "--nodes", str(WATCH_COUNT), "--seconds", str(settings.settle)))


def auth(servers: Ensemble, settings: Namespace) -> Figures:
    """Puts of a user with rights on a prefix, in turns with anonymous ones while authentication is disabled."""
    def call(path: str, token: str = "", **fields: object) -> dict:
        url = f"http://127.0.0.1:{servers.members[0].client_port}/v3/auth/{path}"
        request = urllib.request.Request(url, json.dumps(fields).encode(), {"Authorization": token} if token else {})
        with urllib.request.urlopen(request, timeout=60) as answer:
            return json.load(answer)

    def log_in(name: str) -> str:
        return call("authenticate", name=name, password="secret")["token"]

    def cpu_per_put(*login: str) -> float:
        return servers.run("--operation", "etcd-put", *FLOOD, *KEYS, "--skip-load", "--seconds", str(settings.seconds),
                           *login)["server_cpu_us_per_operation"]

    servers.start_fresh(1)
    for name in ("root", "application"):
        call("user/add", name=name, password="secret")
        call("role/add", name=name)
        call("user/grant", user=name, role=name)
    key, end = (base64.b64encode(each).decode() for each in (b"/bench/", b"/bench0"))
    call("role/grant", name="application", perm={"permType": "READWRITE", "key": key, "range_end": end})
    cpu_per_put()  # warms up
    ratios = []
    for _ in range(settings.repeat):
        without = cpu_per_put()
        call("enable")
        ratios.append(cpu_per_put("--token", log_in("application")) / without)
        call("disable", log_in("root"))
    return {"auth_put_cpu_percent": 100 * statistics.median(ratios)}


def locks(servers: Ensemble, settings: Namespace) -> Figures:
    servers.start_fresh(1)
    return prefixed("lock", servers.run("--operation", "etcd-lock", "--nodes", "10000", "--seconds", str(settings.seconds)))


def million(servers: Ensemble, settings: Namespace) -> Figures:
    """Memory with a million keys, then the time from kill -9 to the first answer. The files are in the page cache."""
    servers.start_fresh(1)
    loaded = servers.run("--operation", "etcd-load", *LOADERS, *MILLION)
    figures = {"million_load_seconds": loaded["load_seconds"], **prefixed("million", resident(servers, settings))}
    member = servers.members[0]
    times = []
    for _ in range(settings.repeat):
        killed_at = time.monotonic()
        member.end(signal.SIGKILL)
        member.launch()
        wanted = path_of_last_node(MILLION_SIZE)
        asyncio.run(servers.first_answer(member, lambda client: client.read(wanted)))
        times.append(time.monotonic() - killed_at)
    figures["restart_seconds"] = statistics.median(times)
    figures.update(prefixed("restart", resident(servers, settings)))
    return figures


async def term_of(servers: Ensemble) -> int:
    """The number of the leader's term: each election raises it."""
    status = await servers.first_answer(servers.members[0], lambda client: client.call("/v3/maintenance/status", {}))
    return int(status["raftTerm"])


def beside_sessions(servers: Ensemble, settings: Namespace) -> Figures:
    """ZooKeeper clients write while an etcd client reads, and then deletes, a million keys with one call."""
    if not isinstance(servers, ConclaveForEtcdClients):
        return {}
    del settings
    servers.start_fresh()
    servers.run("--operation", "etcd-load", *LOADERS, *MILLION)
    sessions = ",".join(f"127.0.0.1:{member.session_port}" for member in servers.members)
    znodes = ("--servers", sessions, "--nodes", "10000", "--connections", "2")
    servers.bench.run("--operation", "load", *znodes)
    term = asyncio.run(term_of(servers))

    def p99() -> float:
        return servers.bench.run("--operation", "set", *znodes, "--skip-load", "--seconds", str(WINDOW_S))["latency_us_p99"]

    def worst_during(operation: str) -> float:
        with concurrent.futures.ThreadPoolExecutor(max_workers=1) as background:
            call = background.submit(servers.run, "--operation", operation)
            latencies = [p99()]
            while not call.done():
                latencies.append(p99())
            call.result()
        return max(latencies)

    usual = statistics.median(p99() for _ in range(5))
    return {
        "beside_range_p99_times": worst_during("etcd-range-all") / usual,
        "beside_delete_p99_times": worst_during("etcd-delete-all") / usual,
        "beside_elections": asyncio.run(term_of(servers)) - term,
    }


GROUPS = {
    "one": one,
    "three": three,
    "failover": failover,
    "watches": watches,
    "auth": auth,
    "locks": locks,
    "million": million,
    "beside-sessions": beside_sessions,
}


def measure(servers: Ensemble, settings: Namespace) -> Figures:
    """All the groups that were asked for, each on servers of its own."""
    figures: Figures = {}
    for name in settings.only:
        figures.update(GROUPS[name](servers, settings))
    return figures
