#include "server/ports/admin/metrics/tenant_metrics.hpp"

#include "server/ports/admin/metrics/etcd_names.hpp"
#include "server/ports/admin/view/server_view.hpp"

namespace conclave::admin {

void add_tenant_metrics(prometheus::exposition& out, std::span<const tenants::usage> all) {
    using tenants::usage;
    if (all.empty()) {
        return;
    }
    const auto family = [&](bytes_view name, bytes_view help, auto value_of) {
        out.head(name, name.ends_with("_total") ? "counter" : "gauge", help);
        for (const usage& each : all) {
            out.sample(name, {{"tenant", each.of.name}}, std::int64_t{std::invoke(value_of, each)});
        }
    };
    const auto limit = [](tenant_limit which) {
        return [which](const usage& each) {
            return each.of.limit(which).value();
        };
    };
    family(
        "conclave_tenant_bytes",
        "Bytes of a tenant's znodes and keys, with the history",
        [](const usage& each) { return each.node_size + each.key_size; }
    );
    family("conclave_tenant_bytes_limit", "Limit for a tenant's bytes", limit(tenant_limit::size));
    family(
        "conclave_tenant_space_alarm",
        "1 while a tenant has the alarm NOSPACE",
        &usage::has_space_alarm
    );
    family("conclave_tenant_znodes", "Znodes of a tenant", &usage::node_count);
    family("conclave_tenant_keys", "Keys of a tenant", &usage::key_count);
    family("conclave_tenant_sessions", "Sessions of a tenant", &usage::session_count);
    family(
        "conclave_tenant_connections",
        "Connections of a tenant to this server",
        &usage::connection_count
    );
    family(
        "conclave_tenant_connections_limit",
        "Limit for a tenant's connections to one server",
        limit(tenant_limit::connections)
    );
    family(
        "conclave_tenant_connections_refused_total",
        "Connections refused because of that limit",
        &usage::refused_connection_count
    );
    family("conclave_tenant_watches", "Watches of a tenant at this server", &usage::watch_count);
    family(
        "conclave_tenant_watches_limit",
        "Limit for a tenant's watches at one server",
        limit(tenant_limit::watches)
    );
    family(
        "conclave_tenant_requests_total",
        "Requests and calls of a tenant's clients at this server",
        &usage::request_count
    );
    family(
        "conclave_tenant_requests_delayed_total",
        "Requests that a tenant's rate limits have delayed",
        &usage::delayed_count
    );
    family(
        "conclave_tenant_writes_total",
        "Writes of a tenant, through any server",
        &usage::write_count
    );
}

void add_quota_metrics(
    prometheus::exposition& out, const server_view& view, std::span<const quota_facts> visible
) {
    if (const auto fullest = view.fullest_quotas(); !fullest.empty()) {
        constexpr bytes_view name = "conclave_quota_fullest_ratio";
        out.head(name, "gauge", "Used share of the fullest znode quota of a tenant");
        for (const auto& [tenant, share] : fullest) {
            out.sample(name, {{"tenant", tenant}}, share);
        }
    }
    const auto family = [&](bytes_view name, bytes_view help, auto member) {
        visible.empty() ? void() : out.head(name, "gauge", help);
        for (const quota_facts& each : visible) {
            each.*member >= 0 ? out.sample(name, {{"path", each.path}}, each.*member) : void();
        }
    };
    family("conclave_quota_znodes", "Znodes under a quota", &quota_facts::count_used);
    family("conclave_quota_znodes_limit", "Limit of a quota for znodes", &quota_facts::count_limit);
    family("conclave_quota_bytes", "Bytes of data under a quota", &quota_facts::bytes_used);
    family("conclave_quota_bytes_limit", "Limit of a quota for bytes", &quota_facts::bytes_limit);
}

bytes metrics_for_tenant(server_view& view, const access::caller& by, replica::instant now) {
    const measured_facts measured = view.measured_now(by, now);
    prometheus::exposition out;
    add_tenant_metrics(out, view.tenant_usage());
    add_quota_metrics(out, view, measured.quotas);
    add_etcd_names(out, measured, view);
    return out.take();
}

} // namespace conclave::admin
