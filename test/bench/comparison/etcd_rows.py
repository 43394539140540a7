"""The rows of the table for etcd's API, with their goals."""

from comparison.ensemble_table import Bound, Limit, Row, latencies
from comparison.table import KB_PER_MB

SIXTH = (Bound("etcd", 1 / 6),)


def throughput(prefix: str, label: str, cpu_goals: tuple = (), rate_goals: tuple = ()) -> tuple[Row, ...]:
    return (
        Row(f"{label}: throughput", f"{prefix}_operations_per_second", "/s", goals=rate_goals),
        Row("— server CPU per call", f"{prefix}_server_cpu_us_per_operation", "µs", goals=cpu_goals),
        *latencies(prefix),
        Row("— client CPU per call", f"{prefix}_client_cpu_us_per_operation", "µs"),
    )


ROWS = (
    *throughput("one_put", "one server, durable Put of 100 B, 64 connections × 16 in flight", SIXTH, (Bound("etcd", 6),)),
    *throughput("one_range", "one server, linearizable Range of one key, same load", SIXTH),
    *throughput("three_put", "three servers, durable Put, same load", rate_goals=(Bound("etcd", 5),)),
    *throughput("three_range", "three servers, linearizable Range, same load"),
    Row("10,000 watches on one connection: resident memory", "watch_watches_rss_kb", "MB", 1 / KB_PER_MB,
        (Limit(10, "MB"),)),
    Row("— a Put that concerns all of them: last event after, median", "watch_last_event_us_p50", "ms", 1e-3,
        (Limit(100, "ms"),)),
    Row("— largest", "watch_last_event_us_max", "ms", 1e-3),
    Row("server CPU per Put with authentication, to that without", "auth_put_cpu_percent", "%", goals=(Limit(105, "%"),)),
    Row("10,000 waiters for one lock: hand-overs", "lock_operations_per_second", "/s"),
    Row("— server CPU per hand-over", "lock_server_cpu_us_per_operation", "µs"),
    Row("1 M keys of 100 B, after loading: resident memory", "million_VmRSS", "MB", 1 / KB_PER_MB, (Bound("etcd", 1 / 5),)),
    Row("— time to load", "million_load_seconds", "s"),
    Row("1 M keys, kill -9: first answer after", "restart_seconds", "s", goals=(Limit(0.5, "s"),)),
    Row("— resident memory after the restart", "restart_VmRSS", "MB", 1 / KB_PER_MB),
    Row("leader killed (kill -9): longest time without an acknowledged Put, median", "failover_gap_ms", "ms",
        goals=(Limit(150, "ms"),)),
    Row("— largest", "failover_gap_ms_max", "ms"),
    Row("p99 of ZooKeeper writes during a Range of 1 M keys, to that before", "beside_range_p99_times", "",
        goals=(Limit(2, "×"),)),
    Row("— during a DeleteRange of them", "beside_delete_p99_times", "", goals=(Limit(2, "×"),)),
    Row("— elections meanwhile", "beside_elections", "", goals=(Limit(0, ""),)),
    Row("idle server with both APIs: resident memory", "idle_VmRSS", "MB", 1 / KB_PER_MB, (Limit(12, "MB"),)),
)
