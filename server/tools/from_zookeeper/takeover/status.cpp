#include "server/tools/from_zookeeper/takeover/status.hpp"

#include "server/system/prometheus/exposition.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace conclave::takeover {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(old_server_status, id, host, role, state)

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(
    status,
    state,
    summary,
    next_step,
    is_ready,
    is_automatic,
    objections,
    notes,
    zxid,
    lag_ms,
    lag_transactions,
    node_count,
    session_count,
    verified_count,
    digests,
    old_servers,
    stop_next,
    stop_ends_writes,
    ping_count,
    server_id,
    new_voters,
    new_ensemble,
    client_address,
    secure_client_address,
    checks,
    unreachable_servers,
    peer_certificates,
    peer_authorities
)

status finished_status() {
    status made;
    made.state = "finished";
    made.summary = "the takeover is finished";
    return made;
}

std::string to_json_text(const status& of) {
    return nlohmann::json(of).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::optional<status> parse_status(std::string_view json_text) {
    try {
        const nlohmann::json parsed = nlohmann::json::parse(json_text);
        return parsed.contains("is_ready") ? std::optional{parsed.get<status>()} : std::nullopt;
    } catch (const nlohmann::json::exception&) {
        return std::nullopt;
    }
}

std::string to_text(const old_server_status& of) {
    return fmt::format("server {} ({}, {})", of.id, of.host, of.role);
}

std::string to_text(const status& of) {
    std::string text = of.summary + '\n';
    if (!of.zxid.empty()) {
        text += fmt::format(
            "zxid {}, lag {} transactions, {} ms\n{} nodes, {} sessions, {} digests verified\n",
            of.zxid,
            of.lag_transactions,
            of.lag_ms,
            of.node_count,
            of.session_count,
            of.verified_count
        );
    }
    for (const old_server_status& each : of.old_servers) {
        text += fmt::format("ZooKeeper {}: {}\n", to_text(each), each.state);
    }
    for (const std::string& each : of.notes) {
        text += fmt::format("note: {}\n", each);
    }
    for (const std::string& each : of.objections) {
        text += fmt::format("problem: {}\n", each);
    }
    return text + (of.next_step.empty() ? "" : of.next_step + '\n');
}

std::string to_metrics(const status& of) {
    prometheus::exposition made;
    const auto gauge = [&made](std::string_view name, std::string_view help, auto value) {
        made.single(fmt::format("conclave_takeover_{}", name), "gauge", help, value);
    };
    constexpr double ms_per_second = 1000;
    gauge("ready", "1 if this server is ready for the switch.", std::int64_t{of.is_ready ? 1 : 0});
    gauge("lag_seconds", "Age of the copy.", static_cast<double>(of.lag_ms) / ms_per_second);
    gauge("lag_transactions", "Transactions that the copy lacks.", of.lag_transactions);
    gauge("nodes", "Nodes in the copy.", of.node_count);
    return made.take();
}

} // namespace conclave::takeover
