#include "server/ports/admin/metrics/metrics.hpp"

#include "server/ports/admin/facts/server_text.hpp"
#include "server/ports/admin/facts/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>

namespace conclave::admin {

namespace {

using list = std::vector<metric>;

std::int64_t number(std::uint64_t count) {
    return static_cast<std::int64_t>(count);
}

void add_gauges(list& out, const metric_sources& from) {
    const core::counters& counted = from.measured.server.counters;
    const core::status& status = from.measured.server.status;
    out.insert(
        out.end(),
        {
            {"avg_latency", average_latency_ms(counted)},
            {"min_latency", counted.latency_ms_min},
            {"max_latency", counted.latency_ms_max},
            {"packets_received", counted.packets_received},
            {"packets_sent", counted.packets_sent},
            {"num_alive_connections", status.connection_count},
            {"outstanding_requests", status.outstanding},
            {"uptime", status.uptime_ms},
            {"znode_count", status.node_count},
            {"watch_count", status.watch_count},
            {"ephemerals_count", status.ephemeral_count},
            {"approximate_data_size", status.data_size},
            {"global_sessions", status.session_count},
            {"local_sessions", std::int64_t{0}}, // there are none
            {"open_file_descriptor_count", from.process.open_descriptor_count},
            {"max_file_descriptor_count", from.process.open_descriptor_count_max},
            {"connection_drop_probability", status.connection_drop_probability},
            {"last_client_response_size", counted.response_size_last},
            {"min_client_response_size", counted.response_size_min},
            {"max_client_response_size", counted.response_size_max},
            {"auth_failed_count", counted.authentications_failed},
            {"non_mtls_remote_conn_count", std::int64_t{0}}, // of a provider that is not here
            {"non_mtls_local_conn_count", std::int64_t{0}},
            {"outstanding_tls_handshake", number(from.measured.network.handshakes_open)},
        }
    );
}

/// What stands behind `from` in the list.
void mark(list& of, std::size_t from, metric_kind kind) {
    for (std::size_t index = from; index < of.size(); ++index) {
        of[index].kind = kind;
    }
}

void add_counters(list& out, const metric_sources& from) {
    const std::size_t start = out.size();
    const core::counters& counted = from.measured.server.counters;
    const zab::core_counters& ensemble = from.measured.ensemble.counted;
    out.insert(
        out.end(),
        {
            {"proposal_count", counted.proposals},
            {"commit_count", counted.commits},
            {"looking_count", std::int64_t{1} + number(ensemble.step_downs)}, // and at the start
            {"diff_count", number(ensemble.attached_behind + ensemble.attached_reading)},
            {"snap_count", number(ensemble.attached_snapshot)},
            {"connection_rejected", number(from.measured.network.connections_rejected)},
            {"connection_drop_count", number(from.measured.network.connections_closed)},
            {"unsuccessful_handshake", number(from.measured.network.handshakes_failed)},
            {"tls_handshake_exceeded", number(from.measured.network.handshakes_refused)},
            {"connection_revalidate_count", counted.sessions_revalidated},
            {"sasl_logins_accepted", counted.logins_accepted},
            {"sasl_logins_rejected", counted.logins_rejected},
            {"ensemble_auth_success", counted.ensemble_names_accepted},
            {"ensemble_auth_fail", counted.ensemble_names_refused},
            {"ensemble_auth_skip", counted.ensemble_names_skipped},
            {"learner_proposal_received_count", counted.proposal_delay.count()},
            {"learner_commit_received_count", counted.commit_delay.count()},
            {"stale_sessions_expired", counted.sessions_expired},
            {"sessionless_connections_expired", counted.handshakes_timed_out},
            {"connection_request_count", counted.connections_opened},
            {"stale_replies", counted.replies_without_receiver},
            {"bytes_received_count", counted.request_bytes},
            {"watch_bytes", counted.watch_bytes},
            {"response_bytes", counted.response_bytes},
        }
    );
    mark(out, start, metric_kind::counter);
}

/// What only a member of an ensemble shows, and what only its leader does.
void add_ensemble(list& out, const measured_facts& from) {
    const replica::ensemble_status& ensemble = from.ensemble;
    if (ensemble.is_alone || ensemble.members.empty()) {
        return;
    }
    std::int64_t voters = 0;
    std::int64_t learners = 0;
    std::int64_t followers = 0;
    std::int64_t observers = 0;
    for (const replica::member_status& each : ensemble.members) {
        // Who is still fed from the log, or by a snapshot, has not caught up.
        const bool is_synced = each.follower && each.follower->fed_by == zab::feeding::streaming &&
                               std::ranges::count(from.health.out_of_sync, each.id) == 0;
        voters += each.is_voter ? 1 : 0;
        learners += each.follower ? 1 : 0;
        followers += is_synced && each.is_voter ? 1 : 0;
        observers += is_synced && !each.is_voter ? 1 : 0;
    }
    out.push_back({"quorum_size", voters});
    if (ensemble.leader == ensemble.self) {
        out.push_back({"learners", learners});
        out.push_back({"synced_followers", followers});
        out.push_back({"synced_non_voting_followers", std::int64_t{0}});
        out.push_back({"synced_observers", observers});
        out.push_back({"pending_syncs", static_cast<std::int64_t>(ensemble.barrier_count)});
        const core::counters& counted = from.server.counters;
        out.push_back({"leader_uptime", ensemble.role_ms});
        out.push_back({"last_proposal_size", counted.proposal_size_last});
        out.push_back({"min_proposal_size", counted.proposal_size_min});
        out.push_back({"max_proposal_size", counted.proposal_size_max});
    }
}

/// What ZooKeeper counts and what cannot happen here: with no response cache, no throttle, no watch
/// cleaner, and a server that stops at the first error it cannot recover from.
void add_impossible(list& out) {
    static constexpr std::array<const char*, 19> names{
        "revalidate_count",
        "digest_mismatches_count",
        "throttled_ops",
        "large_requests_rejected",
        "request_throttle_wait_count",
        "stale_requests",
        "stale_requests_dropped",
        "unrecoverable_error_count",
        "response_packet_cache_hits",
        "response_packet_cache_misses",
        "response_packet_get_children_cache_hits",
        "response_packet_get_children_cache_misses",
        "quit_leading_due_to_disloyal_voter",
        "dead_watchers_queued",
        "dead_watchers_cleared",
        "add_dead_watcher_stall_time",
        "insecure_admin_count",
        "skip_learner_request_to_next_processor_count",
        "requests_not_forwarded_to_commit_processor"};
    for (const char* const name : names) {
        out.push_back({name, std::int64_t{0}, metric_kind::counter});
    }
}

/// The sums alone: how many watchers each single event had is not kept.
void add_watch_events(list& out, const core::counters& counted) {
    for (std::size_t type = 1; type < event_names.size(); ++type) {
        out.push_back(
            {fmt::format("sum_node_{}_watch_count", event_names[type]),
             counted.watch_events[type],
             metric_kind::counter}
        );
    }
}

void add_quotas(list& out, const std::vector<quota_facts>& quotas) {
    for (const quota_facts& each : sum_by_namespace(quotas)) {
        const auto name = [&each](const char* what) {
            return fmt::format("{}_quota_{}_per_namespace", each.path, what);
        };
        out.push_back({name("count_limit"), each.count_limit});
        out.push_back({name("count_usage"), each.count_used});
        out.push_back({name("bytes_limit"), each.bytes_limit});
        out.push_back({name("bytes_usage"), each.bytes_used});
    }
}

void add_summaries(list& out, const std::vector<summary>& summaries) {
    for (const summary& each : summaries) {
        const double average =
            each.count == 0 ? 0 : static_cast<double>(each.sum) / static_cast<double>(each.count);
        out.push_back({"avg_" + each.name, average});
        out.push_back({"min_" + each.name, each.min});
        out.push_back({"max_" + each.name, each.max});
        out.push_back({"cnt_" + each.name, each.count});
        out.push_back({"sum_" + each.name, each.sum});
    }
}

std::int64_t whole_ms(replica::latency_histogram::duration took) {
    return took / std::chrono::milliseconds{1};
}

/// In milliseconds, as ZooKeeper counts them.
summary summary_of(const std::string& name, const replica::latency_histogram& measured) {
    return {
        name,
        measured.count(),
        whole_ms(measured.sum()),
        whole_ms(measured.least()),
        whole_ms(measured.most()),
        {}};
}

void add_latency(list& out, const std::string& name, const replica::latency_histogram& measured) {
    add_summaries(out, {summary_of(name, measured)});
    out.push_back({"p50_" + name, whole_ms(measured.percentile(0.5))});
    out.push_back({"p95_" + name, whole_ms(measured.percentile(0.95))});
    out.push_back({"p99_" + name, whole_ms(measured.percentile(0.99))});
    out.push_back({"p999_" + name, whole_ms(measured.percentile(0.999))});
}

bytes text_of(const metric& one) {
    if (const auto* const whole = std::get_if<std::int64_t>(&one.value)) {
        return fmt::format("{}", *whole);
    }
    if (const auto* const real = std::get_if<double>(&one.value)) {
        return decimal(*real);
    }
    return std::get<std::string>(one.value);
}

} // namespace

std::vector<named_times> times_of(const core::counters& counted) {
    return {
        {"readlatency", &counted.read_latency, true},
        {"updatelatency", &counted.update_latency, true},
        {"election_time", &counted.election_time, false},
        {"follower_sync_time", &counted.sync_time, false},
        {"proposal_latency", &counted.proposal_delay, true},
        {"commit_propagation_latency", &counted.commit_delay, true},
        {"quorum_ack_latency", &counted.quorum_delay, true}};
}

std::vector<metric> collect_metrics(const metric_sources& from) {
    list out{
        {"version", from.measured.server.version}, {"server_state", from.measured.server.mode}};
    add_gauges(out, from);
    add_ensemble(out, from.measured);
    add_counters(out, from);
    add_impossible(out);
    add_watch_events(out, from.measured.server.counters);
    const std::size_t parts = out.size();
    add_quotas(out, from.measured.quotas);
    add_summaries(out, from.measured.summaries);
    for (const named_times& each : times_of(from.measured.server.counters)) {
        each.has_percentiles ? add_latency(out, each.name, *each.times)
                             : add_summaries(out, {summary_of(each.name, *each.times)});
    }
    mark(out, parts, metric_kind::part);
    return out;
}

bytes mntr_text(const std::vector<metric>& metrics) {
    bytes out;
    for (const metric& each : metrics) {
        fmt::format_to(std::back_inserter(out), "zk_{}\t{}\n", each.name, text_of(each));
    }
    return out;
}

} // namespace conclave::admin
