#include "server/ports/admin/metrics/upkeep_metrics.hpp"

#include <algorithm>

namespace conclave::admin {

void add_upkeep_metrics(prometheus::exposition& out, const measured_facts& from) {
    if (const std::optional<std::int64_t> backup_s = from.upkeep.last_backup_s) {
        out.gauge(
            "conclave_backup_timestamp_seconds",
            "Unix time of the last completed backup from this server; absent before the first",
            *backup_s
        );
        out.gauge(
            "conclave_backup_age_seconds",
            "Time since the last completed backup from this server; absent before the first",
            std::max<std::int64_t>(0, from.wall_ms / 1000 - *backup_s)
        );
    }
    if (from.upkeep.listeners.empty()) {
        return;
    }
    constexpr bytes_view name = "conclave_tls_certificate_expiry_timestamp_seconds";
    out.head(
        name, "gauge", "Unix time at which the certificate of a TLS listener, or its CA, expires"
    );
    for (const upkeep_facts::certificates& each : from.upkeep.listeners) {
        out.sample(
            name, {{"listener", each.listener}, {"certificate", "leaf"}}, each.leaf_expiry_s
        );
        if (each.authority_expiry_s) {
            out.sample(
                name, {{"listener", each.listener}, {"certificate", "ca"}}, *each.authority_expiry_s
            );
        }
    }
}

} // namespace conclave::admin
