#include "server/ports/admin/metrics/load_metrics.hpp"

#include "server/core/etcd/kv/state/call_summary.hpp"

#include <map>

namespace conclave::admin {

namespace {

bytes_view protocol_name(bool is_etcd) {
    return is_etcd ? "etcd" : "zookeeper";
}

/// The ports of clients would make new series without end, and so would small shares.
void add_client_shares(prometheus::exposition& out, const std::vector<client_load>& clients) {
    constexpr double share_min = 0.01;
    std::map<std::tuple<bool, bytes, bytes>, double> shares; // hidden prefixes look alike
    for (const client_load& each : clients) {
        const replica::load_share& taken = each.taken;
        if (each.time_share >= share_min) {
            const bytes host = taken.address.substr(0, taken.address.rfind(':'));
            shares[{taken.is_etcd, host, kv::key_text(taken.prefix)}] += each.time_share;
        }
    }
    constexpr bytes_view name = "conclave_core_client_time_ratio";
    if (!shares.empty()) {
        out.head(name, "gauge", "Share of the last seconds that the core thread spent on a client");
    }
    for (const auto& [key, share] : shares) {
        const auto& [is_etcd, host, prefix] = key;
        out.sample(
            name,
            {{"protocol", protocol_name(is_etcd)}, {"client", host}, {"prefix", prefix}},
            share
        );
    }
}

void add_budgets(prometheus::exposition& out, const std::vector<budget_facts>& budgets) {
    using budget = replica::prefix_budgets::budget;
    const auto family =
        [&](bytes_view name, bytes_view type, bytes_view help, std::int64_t budget::*member) {
            out.head(name, type, help);
            for (const budget_facts& each : budgets) {
                const bytes prefix = kv::key_text(each.prefix);
                out.sample(
                    name,
                    {{"protocol", protocol_name(each.is_etcd)}, {"prefix", prefix}},
                    each.state.*member
                );
            }
        };
    if (!budgets.empty()) {
        family(
            "conclave_budget_delayed_requests_total",
            "counter",
            "Requests that had to wait for the rates of a prefix",
            &budget::delayed_count
        );
        family(
            "conclave_budget_watches",
            "gauge",
            "Watches below a prefix; counted while any budget of the protocol has a watchLimit",
            &budget::watch_count
        );
    }
}

} // namespace

void add_load_metrics(prometheus::exposition& out, const measured_facts& from) {
    constexpr bytes_view stretches = "conclave_core_stretch_seconds";
    out.head(stretches, "histogram", "Time that the core thread works while new requests wait");
    out.histogram(stretches, {}, from.server.counters.stretch_time);
    out.gauge(
        "conclave_core_longest_stretch_seconds",
        "The longest such time in the last 5 to 10 s",
        std::chrono::duration<double>{from.load.longest_stretch}.count()
    );
    add_client_shares(out, from.load.clients);
    add_budgets(out, from.load.budgets);
}

} // namespace conclave::admin
