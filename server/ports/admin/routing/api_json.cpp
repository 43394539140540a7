#include "server/ports/admin/routing/api_json.hpp"

#include "server/ports/admin/facts/values.hpp"
#include "server/ports/admin/routing/key_json.hpp"

#include <conclave/text.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

/// Octets of which JSON makes six each: a megabyte of zeros would be six.
bool is_mostly_escapes(bytes_view text) {
    constexpr std::ptrdiff_t fraction = 8;
    const auto is_control = [](char each) {
        return static_cast<unsigned char>(each) < 0x20 && each != '\n' && each != '\r' &&
               each != '\t';
    };
    const auto count = std::count_if(text.begin(), text.end(), is_control);
    return count * fraction > static_cast<std::ptrdiff_t>(text.size());
}

bytes_view name_of(zab::feeding mode) {
    switch (mode) {
    case zab::feeding::streaming:
        return "memory";
    case zab::feeding::reading:
        return "log";
    case zab::feeding::snapshot:
        break;
    }
    return "snapshot";
}

json follower_json(const replica::follower_status& follower, zxid logged, zxid committed) {
    return {
        {"acknowledged_zxid", hex(follower.acknowledged.value)},
        {"applied_zxid", hex(follower.applied.value)},
        {"lag_transactions", lag_of(follower.acknowledged, logged)},
        {"is_in_sync", follower.acknowledged >= committed},
        {"fed_from", name_of(follower.fed_by)},
        {"silent_ms", follower.silent_ms}};
}

json number_json(const std::optional<std::int64_t>& number) {
    return number ? json(*number) : json(nullptr);
}

json text_json(const bytes& text) {
    return text.empty() ? json(nullptr) : json(text);
}

void add_condition(json& to, const member_condition& of) {
    to["state"] = name_of(of.state);
    to["problems"] = json::array();
    for (const finding& each : of.problems) {
        to["problems"].push_back({{"reason", each.reason}, {"detail", each.detail}});
    }
    to["lag_transactions"] = number_json(of.lag_transactions);
    to["behind_ms"] = number_json(of.behind_ms);
    to["last_contact_ms"] = number_json(of.silent_ms);
    to["started_at_ms"] = of.started_wall_ms == 0 ? json(nullptr) : json(of.started_wall_ms);
    to["version"] = text_json(of.version);
    to["name"] = text_json(of.name);
    to["console_url"] = text_json(of.console);
}

json scrub_json(const scrub_facts& of) {
    json last_pass;
    if (of.last_pass) {
        last_pass = {
            {"ended_at_ms", of.last_pass->ended_ms},
            {"took_ms", of.last_pass->took.count()},
            {"checkpoint_bytes", of.last_pass->size},
            {"is_complete", of.last_pass->is_complete},
            {"damage", text_json(of.last_pass->damage)}};
    }
    return {
        {"interval_ms", of.interval.count()},
        {"started_at_ms", of.started_ms},
        {"has_checksums", of.has_checksums},
        {"is_running", of.is_running},
        {"pass_count", of.pass_count},
        {"last_pass", std::move(last_pass)},
        {"damage_count", of.damage_count},
        {"last_damage", text_json(of.last_damage)}};
}

/// The tables of a witness are empty, but the data is not.
void hide_data_figures(json& status) {
    for (const char* each : {"node_count", "ephemeral_count", "data_size_bytes", "session_count"}) {
        status[each] = nullptr;
    }
    for (const char* each :
         {"authentication_enabled",
          "key_count",
          "size_bytes",
          "stored_bytes",
          "quota_used_bytes",
          "revision",
          "compacted_revision",
          "lease_count"}) {
        status["etcd"][each] = nullptr;
    }
}

/// The largest number of arrays and objects that are open at once, if `text` is JSON.
std::ptrdiff_t nesting_of(bytes_view text) {
    std::ptrdiff_t deepest = 0;
    std::ptrdiff_t depth = 0;
    bool is_in_string = false;
    for (std::size_t at = 0; at < text.size(); ++at) {
        const char each = text[at];
        if (each == '"') {
            is_in_string = !is_in_string;
        } else if (is_in_string) {
            at += each == '\\' ? 1 : 0;
        } else if (each == '[' || each == '{') {
            deepest = std::max(deepest, ++depth);
        } else if (each == ']' || each == '}') {
            --depth;
        }
    }
    return deepest;
}

} // namespace

/// A callback of the parser could check the depth too, but then the parser searches the whole array
/// after each object in it.
std::optional<nlohmann::json> parse_body(bytes_view text) {
    constexpr std::ptrdiff_t nesting_max = 9;
    if (nesting_of(text) > nesting_max) {
        return std::nullopt;
    }
    nlohmann::json parsed = nlohmann::json::parse(text, nullptr, false);
    if (parsed.is_discarded()) {
        return std::nullopt;
    }
    return parsed;
}

std::optional<std::int64_t> parse_hex(bytes_view text) {
    if (text.starts_with("0x")) {
        text.remove_prefix(2);
    }
    const auto value = text::to_number<std::uint64_t>(text, 16);
    return value ? std::optional{static_cast<std::int64_t>(*value)} : std::nullopt;
}

json data_json(const std::optional<bytes>& data) {
    return conclave::data_json(data, data && is_mostly_escapes(*data));
}

json quota_json(const quota_facts& quota) {
    const auto limit = [](std::int64_t value) {
        return value < 0 ? json(nullptr) : json(value);
    };
    return {
        {"path", quota.path},
        {"count_limit", limit(quota.count_limit)},
        {"count_used", quota.count_used},
        {"bytes_limit", limit(quota.bytes_limit)},
        {"bytes_used", quota.bytes_used}};
}

json acl_json(const zookeeper::acl_copy& acl) {
    json entries = json::array();
    for (const zookeeper::acl_entry& each : acl.entries) {
        entries.push_back(acl_entry_json(each.scheme, each.id, each.permissions));
    }
    return {{"acl", entries}, {"aversion", acl.version}};
}

json children_json(const zookeeper::children_reading& reading) {
    json children = json::array();
    for (const zookeeper::child_copy& each : reading.found) {
        json told{{"name", each.name}};
        if (reading.with_stat || reading.with_data) {
            told["readable"] = each.node.has_value();
        }
        if (each.node && reading.with_stat) {
            told["stat"] = stat_json(each.node->about);
            add_metadata(told, each.node->life, each.node->next_sequence);
        }
        if (each.node && reading.with_data) {
            told["data"] = data_json(each.node->data);
        }
        children.push_back(std::move(told));
    }
    return {
        {"path", reading.path},
        {"child_count", reading.parent.num_children},
        {"cversion", reading.parent.cversion},
        {"children", std::move(children)},
        {"next_after", reading.is_last ? json(nullptr) : json(reading.after)}};
}

json latency_json(const replica::latency_histogram& of) {
    const auto ms = [](replica::latency_histogram::duration took) {
        return std::chrono::duration<double, std::milli>(took).count();
    };
    return {
        {"count", of.count()},
        {"sum_ms", ms(of.sum())},
        {"p50_ms", ms(of.percentile(0.5))},
        {"p99_ms", ms(of.percentile(0.99))},
        {"p999_ms", ms(of.percentile(0.999))},
        {"max_ms", ms(of.most())}};
}

json status_json(const measured_facts& measured) {
    const core::status& status = measured.server.status;
    const core::counters& counted = measured.server.counters;
    json latency{
        {"read", latency_json(counted.read_latency)},
        {"write", latency_json(counted.update_latency)},
        {"etcd_read", latency_json(measured.keys.calls.reads)},
        {"etcd_write", latency_json(measured.keys.calls.writes)},
        {"commit", latency_json(counted.commit_time)}};
    for (std::size_t index = 0; index < zookeeper::stage_count; ++index) {
        latency[bytes{zookeeper::stage_names[index]}] = latency_json(counted.stages[index]);
    }
    for (const summary& each : measured.summaries) {
        if (each.times) {
            latency[each.name == "fsynctime" ? "log_sync" : "checkpoint"] =
                latency_json(*each.times);
        }
    }
    json told{
        {"version", measured.server.version},
        {"mode", measured.server.mode},
        {"serving", status.serving},
        {"writes_refused", status.writes_refused},
        {"server_id", measured.ensemble.self.value},
        {"leader_id", measured.ensemble.leader == server_id{} ? 0 : measured.ensemble.leader.value},
        {"epoch", measured.ensemble.current_epoch.value},
        {"last_applied_zxid", hex(status.last_applied.value)},
        {"uptime_ms", status.uptime_ms},
        {"node_count", status.node_count},
        {"ephemeral_count", status.ephemeral_count},
        {"data_size_bytes", status.data_size},
        {"watch_count", status.watch_count},
        {"session_count", status.session_count},
        {"connection_count", status.connection_count},
        {"outstanding_count", status.outstanding},
        {"reads_total", counted.read_latency.count()},
        {"writes_total", counted.update_latency.count()},
        {"commits_total", counted.commits},
        {"received_total", counted.packets_received},
        {"sent_total", counted.packets_sent},
        {"sessions_expired_total", counted.sessions_expired},
        {"unsaved_bytes", measured.ensemble.unsaved_size + measured.ensemble.saving_size},
        {"checkpoint_size_bytes", measured.sizes.data},
        {"log_size_bytes", measured.sizes.log},
        {"etcd", key_status_json(measured.keys)},
        {"scrub", scrub_json(measured.scrub)},
        {"latency", std::move(latency)}};
    if (measured.is_witness) {
        hide_data_figures(told);
    }
    return told;
}

json health_json(const ensemble_health& of) {
    return {
        {"status", name_of(of.level)},
        {"answer", of.answer},
        {"failures_survived", of.failures_survived}};
}

json ensemble_json(const ensemble_view& seen) {
    const replica::ensemble_status& ensemble = seen.known;
    json members = json::array();
    for (std::size_t index = 0; index < ensemble.members.size(); ++index) {
        const replica::member_status& each = ensemble.members[index];
        json told{
            {"server_id", each.id.value},
            {"is_self", each.id == ensemble.self},
            {"is_leader", each.id == ensemble.leader},
            {"is_voter", each.is_voter},
            {"weight", each.weight},
            {"group", each.group},
            {"address", each.address}};
        told["following"] =
            each.follower ? follower_json(*each.follower, ensemble.last_logged, ensemble.committed)
                          : json(nullptr);
        add_condition(told, seen.members[index]);
        members.push_back(std::move(told));
    }
    json events;
    zab::core_counters::for_each(ensemble.counted, [&](bytes_view name, std::uint64_t count) {
        events[bytes{name}] = count;
    });
    return {
        {"server_id", ensemble.self.value},
        {"role", replica::name(ensemble.role)},
        {"leader_id", ensemble.leader == server_id{} ? json(nullptr) : json(ensemble.leader.value)},
        {"leaderless_ms", ensemble.leaderless_ms},
        {"epoch", ensemble.current_epoch.value},
        {"promised_epoch", ensemble.promised_epoch.value},
        {"last_logged_zxid", hex(ensemble.last_logged.value)},
        {"committed_zxid", hex(ensemble.committed.value)},
        {"last_applied_zxid", hex(seen.applied.value)},
        {"membership_version", hex(ensemble.membership_version.value)},
        {"membership_is_changing", ensemble.is_joint},
        {"quarantine", ensemble.quarantine.empty() ? json(nullptr) : json(ensemble.quarantine)},
        {"in_flight_count", ensemble.in_flight_count},
        {"in_flight_bytes", ensemble.in_flight_size},
        {"forwarded_count", ensemble.forwarded_count},
        {"members", std::move(members)},
        {"events", std::move(events)},
        {"health", health_json(seen.health)}};
}

} // namespace conclave::admin
