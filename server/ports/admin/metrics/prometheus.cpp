#include "server/ports/admin/metrics/prometheus.hpp"

#include "server/core/replica/metrics.hpp"
#include "server/core/zookeeper/service/metrics.hpp"
#include "server/ports/admin/metrics/health_metrics.hpp"
#include "server/ports/admin/metrics/key_metrics.hpp"
#include "server/ports/admin/metrics/load_metrics.hpp"
#include "server/ports/admin/metrics/metrics.hpp"
#include "server/ports/admin/metrics/scrub_metrics.hpp"
#include "server/system/prometheus/exposition.hpp"

#include <conclave/request_info.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::admin {

namespace {

/// A name of mntr as a sentence of few words: `znode_count` is the "znode count".
bytes help_of(bytes_view name) {
    bytes words{name};
    for (char& each : words) {
        each = each == '_' ? ' ' : each;
    }
    return "ZooKeeper metric: " + words;
}

/// Under ZooKeeper's names, and in its units: milliseconds.
void add_zookeeper_numbers(prometheus::exposition& out, const std::vector<metric>& metrics) {
    for (const metric& each : metrics) {
        if (each.kind == metric_kind::part) {
            continue;
        }
        const bytes_view type = each.kind == metric_kind::counter ? "counter" : "gauge";
        if (const auto* const whole = std::get_if<std::int64_t>(&each.value)) {
            out.single(each.name, type, help_of(each.name), *whole);
        } else if (const auto* const real = std::get_if<double>(&each.value)) {
            out.single(each.name, type, help_of(each.name), *real);
        }
    }
}

void add_zookeeper_summary(
    prometheus::exposition& out,
    bytes_view name,
    std::int64_t count,
    std::int64_t sum_ms,
    const replica::latency_histogram* times
) {
    out.head(name, "summary", help_of(name) + " (milliseconds)");
    if (times != nullptr) {
        for (const auto& [text, share] :
             {std::pair<bytes_view, double>{"0.5", 0.5}, {"0.9", 0.9}, {"0.99", 0.99}}) {
            const std::chrono::duration<double, std::milli> at = times->percentile(share);
            out.sample(name, {{"quantile", text}}, at.count());
        }
    }
    out.sample(fmt::format("{}_sum", name), {}, sum_ms);
    out.sample(fmt::format("{}_count", name), {}, count);
}

void add_zookeeper_summaries(prometheus::exposition& out, const measured_facts& from) {
    for (const summary& each : from.summaries) {
        add_zookeeper_summary(
            out, each.name, each.count, each.sum, each.times ? &*each.times : nullptr
        );
    }
    const core::counters& counted = from.server.counters;
    for (const named_times& each : times_of(counted)) {
        const std::int64_t sum_ms = each.times->sum() / std::chrono::milliseconds{1};
        add_zookeeper_summary(out, each.name, each.times->count(), sum_ms, each.times);
    }
    for (std::size_t type = 1; type < event_names.size(); ++type) {
        const bytes name = fmt::format("node_{}_watch_count", event_names[type]);
        out.head(name, "summary", help_of(name));
        out.sample(name + "_sum", {}, counted.watch_events[type]);
        out.sample(name + "_count", {}, counted.watched_changes[type]);
    }
}

/// Bytes and requests of the busiest first path components.
void add_namespaces(prometheus::exposition& out, const talk_facts& talk) {
    if (talk.prefixes.empty()) {
        return;
    }
    for (const bool is_write : {false, true}) {
        const bytes name = is_write ? "write_per_namespace" : "read_per_namespace";
        out.head(name, "summary", help_of(name));
        for (const auto& each : talk.prefixes) {
            if (each.name.size() < 2 || !each.name.starts_with('/')) {
                continue;
            }
            const bytes key = each.name.substr(1);
            const std::uint64_t read_count = each.count - each.overestimate - each.writes;
            out.sample(
                name + "_sum", {{"key", key}}, is_write ? each.written_size : each.read_size
            );
            out.sample(name + "_count", {{"key", key}}, is_write ? each.writes : read_count);
        }
    }
}

void add_quotas(prometheus::exposition& out, const std::vector<quota_facts>& quotas) {
    if (quotas.empty()) {
        return;
    }
    const std::vector<quota_facts> sums = sum_by_namespace(quotas);
    const auto family = [&](bytes_view name, auto member) {
        out.head(name, "gauge", help_of(name));
        for (const quota_facts& each : sums) {
            out.sample(name, {{"key", each.path}}, each.*member);
        }
    };
    family("quota_count_limit_per_namespace", &quota_facts::count_limit);
    family("quota_count_usage_per_namespace", &quota_facts::count_used);
    family("quota_bytes_limit_per_namespace", &quota_facts::bytes_limit);
    family("quota_bytes_usage_per_namespace", &quota_facts::bytes_used);
}

// ---- under names of our own, in base units ----

void add_durations(prometheus::exposition& out, const measured_facts& from) {
    for (const summary& each : from.summaries) {
        if (!each.times) {
            continue;
        }
        const bool is_sync = each.name == "fsynctime";
        const bytes_view name =
            is_sync ? "conclave_log_sync_seconds" : "conclave_checkpoint_seconds";
        out.head(
            name,
            "histogram",
            is_sync ? "Duration of syncs of the transaction log" : "Duration of checkpoint writes"
        );
        out.histogram(name, {}, *each.times);
    }
}

void add_queues(prometheus::exposition& out, const measured_facts& from) {
    constexpr bytes_view depth = "conclave_queue_depth";
    out.head(
        depth,
        "gauge",
        "Queued requests: waiting for a reply (requests), waiting to be applied (proposals), "
        "received by the leader from other servers (forwarded)"
    );
    out.sample(depth, {{"queue", "requests"}}, from.server.status.outstanding);
    out.sample(depth, {{"queue", "proposals"}}, from.ensemble.in_flight_count);
    out.sample(depth, {{"queue", "forwarded"}}, from.ensemble.forwarded_count);
    if (from.links.empty()) {
        return;
    }
    out.head("conclave_peer_up", "gauge", "1 while this server is connected to that server");
    for (const link_facts& each : from.links) {
        out.sample("conclave_peer_up", {{"server", std::to_string(each.id.value)}}, each.is_up);
    }
    out.head("conclave_peer_queue_bytes", "gauge", "Bytes waiting to be sent to that server");
    for (const link_facts& each : from.links) {
        out.sample(
            "conclave_peer_queue_bytes",
            {{"server", std::to_string(each.id.value)}},
            each.queued_size
        );
    }
}

void add_talk(prometheus::exposition& out, const talk_facts& talk) {
    constexpr std::size_t prefix_count_max = 20;
    const auto family = [&](bytes_view name, bytes_view help, auto member) {
        out.head(name, "counter", help);
        for (const zookeeper::operation_count& each : talk.operations) {
            out.sample(name, {{"operation", info_of(each.type).name}}, each.*member);
        }
    };
    if (!talk.operations.empty()) {
        family(
            "conclave_operations_total",
            "Client requests by operation",
            &zookeeper::operation_count::count
        );
        family(
            "conclave_operation_bytes_total",
            "Bytes of client requests by operation",
            &zookeeper::operation_count::octets
        );
    }
    out.counter(
        "conclave_slow_requests_total",
        "Requests that took longer than slowRequestThresholdMs",
        talk.slow_count
    );
    if (talk.prefixes.empty()) {
        return;
    }
    constexpr bytes_view top = "conclave_top_prefix_requests";
    out.head(
        top,
        "gauge",
        "Requests to the busiest subtrees, by first path component, and below the busiest one by "
        "the second too; may be slightly too high"
    );
    for (const auto& each : talk.prefixes) {
        if (&each - talk.prefixes.data() == prefix_count_max) {
            break;
        }
        out.sample(top, {{"prefix", each.name}}, each.count);
    }
    const bytes busiest = talk.prefixes.front().name + '/';
    std::size_t count = 0;
    for (const auto& each : talk.subtrees) {
        if (each.name.starts_with(busiest) && ++count <= prefix_count_max) {
            out.sample(top, {{"prefix", each.name}}, each.count);
        }
    }
}

void add_state(prometheus::exposition& out, const measured_facts& from) {
    out.label(
        "conclave_build_info",
        "The version of the server; always 1",
        {"version", from.server.version}
    );
    out.head("conclave_role", "gauge", "1 for the current role of the server");
    for (const bytes_view role : {"standalone", "leader", "follower", "observer"}) {
        const bool is_it = from.server.status.serving && from.server.mode == role;
        out.sample("conclave_role", {{"role", role}}, is_it);
    }
    out.gauge("conclave_checkpoint_size_bytes", "Size of the checkpoint on disk", from.sizes.data);
    out.gauge("conclave_log_size_bytes", "Size of the transaction log on disk", from.sizes.log);
}

void add_lag(prometheus::exposition& out, const replica::ensemble_status& ensemble) {
    out.head(
        "conclave_follower_lag_transactions",
        "gauge",
        "On the leader: logged transactions that the follower has not acknowledged; a minimum if "
        "the follower is in an earlier epoch"
    );
    for (const replica::member_status& each : ensemble.members) {
        if (each.follower) {
            out.sample(
                "conclave_follower_lag_transactions",
                {{"server", std::to_string(each.id.value)}},
                lag_of(each.follower->acknowledged, ensemble.last_logged)
            );
        }
    }
}

void add_process(prometheus::exposition& out, const process_facts& process) {
    out.counter("process_cpu_seconds_total", "CPU time used by the server", process.cpu_seconds);
    out.gauge(
        "process_resident_memory_bytes", "Resident memory of the server", process.memory_resident
    );
    out.gauge(
        "conclave_heap_bytes",
        "Resident memory of the server without mapped files, which the kernel can take back",
        process.memory_heap
    );
    out.gauge("process_open_fds", "Open file descriptors", process.open_descriptor_count);
    out.gauge(
        "process_max_fds",
        "Maximum number of open file descriptors",
        process.open_descriptor_count_max
    );
}

} // namespace

bytes prometheus_text(const measured_facts& measured, const process_facts& process) {
    prometheus::exposition out;
    if (!measured.is_witness) { // its tables are empty, but the data is not
        add_zookeeper_numbers(out, collect_metrics({measured, process}));
    }
    add_zookeeper_summaries(out, measured);
    add_namespaces(out, measured.talk);
    add_quotas(out, measured.quotas);
    zookeeper::add_metrics(out, measured.server.counters, measured.server.status);
    replica::add_metrics(out, measured.server.counters, measured.server.status);
    replica::add_metrics(out, measured.ensemble);
    replica::add_metrics(out, measured.disks);
    add_lag(out, measured.ensemble);
    add_durations(out, measured);
    add_queues(out, measured);
    add_talk(out, measured.talk);
    add_state(out, measured);
    add_health_metrics(out, measured.health);
    add_scrub_metrics(out, measured);
    if (!measured.is_witness) {
        add_key_metrics(out, measured.keys);
    }
    add_load_metrics(out, measured);
    add_process(out, process);
    return out.take() + measured.registered_metrics;
}

} // namespace conclave::admin
