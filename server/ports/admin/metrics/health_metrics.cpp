#include "server/ports/admin/metrics/health_metrics.hpp"

namespace conclave::admin {

void add_health_metrics(prometheus::exposition& out, const ensemble_health& from) {
    out.head("conclave_health", "gauge", "1 for the current health, as this server sees it");
    for (const auto each : {health_level::ok, health_level::degraded, health_level::failing}) {
        out.sample("conclave_health", {{"status", name_of(each)}}, each == from.level);
    }
    out.gauge(
        "conclave_failures_survived",
        "Further voters that can fail before the quorum is lost",
        from.failures_survived
    );
    constexpr bytes_view name = "conclave_health_finding";
    out.head(name, "gauge", "1 for each current health problem, such as an alarm or a slow disk");
    for (const bytes_view alarm : {"alarm_corrupt", "alarm_nospace"}) { // a family is never empty
        if (std::ranges::count(from.findings, alarm, &finding::reason) == 0) {
            out.sample(name, {{"reason", alarm}, {"server", ""}}, 0);
        }
    }
    for (const finding& each : from.findings) {
        const bytes server = each.server == server_id{} ? "" : std::to_string(each.server.value);
        out.sample(name, {{"reason", each.reason}, {"server", server}}, 1);
    }
}

} // namespace conclave::admin
