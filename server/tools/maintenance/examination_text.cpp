/// The report as text and as JSON.
#include "server/core/replica/history_row.hpp"
#include "server/tools/maintenance/examination.hpp"
#include "server/tools/maintenance/snapshot_file.hpp"
#include "server/tools/maintenance/times.hpp"

#include <conclave/output.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace conclave::maintenance {

namespace {

using json = nlohmann::ordered_json;

/// `standalone`: shown for a member without an address.
std::string member_text(const zab::member& each, std::string_view standalone) {
    return fmt::format(
        "server.{}={}{}",
        each.id.value,
        each.address.empty() ? standalone : std::string_view{each.address},
        each.is_voter ? "" : " (observer)"
    );
}

std::string keys_text(const key_facts& keys) {
    return fmt::format(
        "              etcd clients: {} keys with {} bytes, {} leases, revision {}, "
        "{} changes since revision {}\n",
        keys.key_count,
        keys.size_bytes,
        keys.lease_count,
        keys.revision,
        keys.change_count,
        keys.compacted_revision
    );
}

std::string checkpoint_text(const directory_report& report) {
    if (!report.checkpoint) {
        return report.is_in_use ? "  checkpoint  not examined\n" : "  checkpoint  none\n";
    }
    const checkpoint_facts& facts = *report.checkpoint;
    if (!facts.damage.empty()) {
        return fmt::format("  checkpoint  {} bytes, damaged\n", facts.size_bytes);
    }
    std::string text = fmt::format(
        "  checkpoint  {} bytes, {} nodes with {} bytes of paths and data, {} sessions, {} "
        "ephemeral nodes\n",
        facts.size_bytes,
        facts.node_count,
        facts.data_size_bytes,
        facts.session_count,
        facts.ephemeral_count
    );
    text += facts.keys.exist() ? keys_text(facts.keys) : std::string{};
    if (const auto row = replica::decode_history_row(facts.history_row)) {
        text += fmt::format(
            "              zxid {} of {}, epoch {}, digest {}\n",
            to_string(row->applied.at.at),
            iso_time(row->time_ms),
            row->applied.at.at.in_epoch().value,
            digest_text(facts.digest_high, facts.digest_low)
        );
        for (const zab::member& each : row->applied.members.stable.members) {
            text += fmt::format("              member {}\n", member_text(each, "(standalone)"));
        }
    }
    return text;
}

std::string log_text(const log_facts& facts) {
    if (facts.segment_count == 0) {
        return "  log         none\n";
    }
    return fmt::format(
        "  log         {} segments, {} bytes, {} records, {} transactions from {} to {}\n"
        "              promised epoch {}, {} transactions at the end may not be committed, {}\n",
        facts.segment_count,
        facts.size_bytes,
        facts.record_count,
        facts.entry_count,
        to_string(facts.first),
        to_string(facts.last),
        facts.promised.value,
        facts.uncertain_count,
        name(facts.whole.outcome)
    );
}

json keys_json(const key_facts& keys) {
    return {
        {"revision", keys.revision},
        {"compacted_revision", keys.compacted_revision},
        {"key_count", keys.key_count},
        {"size_bytes", keys.size_bytes},
        {"lease_count", keys.lease_count},
        {"change_count", keys.change_count}};
}

json checkpoint_json(const directory_report& report) {
    const checkpoint_facts& facts = *report.checkpoint;
    json told{
        {"path", report.checkpoint_path},
        {"size_bytes", facts.size_bytes},
        {"node_count", facts.node_count},
        {"data_size_bytes", facts.data_size_bytes},
        {"session_count", facts.session_count},
        {"ephemeral_count", facts.ephemeral_count},
        {"etcd", facts.keys.exist() ? keys_json(facts.keys) : json{}},
        {"digest", digest_text(facts.digest_high, facts.digest_low)},
        {"damage", facts.damage.empty() ? json{} : json(facts.damage)}};
    if (const auto row = replica::decode_history_row(facts.history_row)) {
        told["zxid"] = to_string(row->applied.at.at);
        told["epoch"] = row->applied.at.at.in_epoch().value;
        told["time_ms"] = row->time_ms;
        told["members"] = json::array();
        for (const zab::member& each : row->applied.members.stable.members) {
            told["members"].push_back(member_text(each, "(alone)"));
        }
    }
    return told;
}

json log_json(const directory_report& report) {
    const log_facts& facts = *report.log;
    return {
        {"path", report.log_path},
        {"segment_count", facts.segment_count},
        {"size_bytes", facts.size_bytes},
        {"record_count", facts.record_count},
        {"transaction_count", facts.entry_count},
        {"first_zxid", to_string(facts.first)},
        {"last_zxid", to_string(facts.last)},
        {"promised_epoch", facts.promised.value},
        {"uncertain_count", facts.uncertain_count},
        {"verdict", bytes{name(facts.whole.outcome)}}};
}

} // namespace

std::string to_text(const directory_report& report) {
    std::string text = fmt::format("{}\n", report.path);
    if (report.is_in_use) {
        text += fmt::format("  in use by process {}\n", report.in_use_by);
    }
    if (report.format_version) {
        text += fmt::format(
            "  identity    format {}, cluster {}, storage {}\n",
            *report.format_version,
            report.cluster,
            report.storage
        );
    }
    text += checkpoint_text(report);
    text += report.log ? log_text(*report.log) : std::string{};
    if (report.has_zookeeper_data) {
        text += "  ZooKeeper   data in version-2, which is not read (to convert it: conclaved "
                "import)\n";
    }
    for (const finding& each : report.findings) {
        text += fmt::format("{}: {}\n", name(each.level), each.what);
        text += each.advice.empty() ? std::string{} : fmt::format("    {}\n", each.advice);
    }
    const char* const without_damage =
        report.is_in_use || report.has(severity::unverified) ? "not verified\n" : "whole\n";
    text += report.has(severity::damage) ? "not usable as it is\n" : without_damage;
    return text;
}

std::string to_json(const directory_report& report) {
    json told{
        {"path", report.path},
        {"usable", report.is_usable()},
        {"in_use", report.is_in_use},
        {"format_version", report.format_version ? json(*report.format_version) : json{}},
        {"cluster", report.cluster},
        {"storage", report.storage},
        {"checkpoint", report.checkpoint ? checkpoint_json(report) : json{}},
        {"log", report.log ? log_json(report) : json{}},
        {"set_aside", report.set_aside},
        {"rebuilding", report.rebuild_note ? json(*report.rebuild_note) : json{}},
        {"zookeeper_data", report.has_zookeeper_data},
        {"findings", json::array()}};
    told["startup_plan"] =
        report.start ? json{{"action", report.start->action}, {"reason", report.start->reason}}
                     : json{};
    for (const finding& each : report.findings) {
        told["findings"].push_back(
            {{"severity", bytes{name(each.level)}}, {"what", each.what}, {"advice", each.advice}}
        );
    }
    // Replaced: file names need not be UTF-8.
    return told.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

} // namespace conclave::maintenance
