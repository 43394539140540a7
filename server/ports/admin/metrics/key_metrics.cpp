#include "server/ports/admin/metrics/key_metrics.hpp"

namespace conclave::admin {

namespace {

void add_call_metrics(prometheus::exposition& out, const call_totals& from) {
    const auto by_method = [&](bytes_view name,
                               bytes_view help,
                               std::int64_t call_totals::of_method::*member) {
        out.head(name, "counter", help);
        for (const kv::method_description& each : kv::public_methods()) {
            const call_totals::of_method& counted =
                from.methods.at(static_cast<std::size_t>(each.what));
            if (counted.count != 0 || each.what == kv::method::range) { // a family is never empty
                out.sample(name, {{"method", each.name()}}, counted.*member);
            }
        }
    };
    by_method("conclave_etcd_calls_total", "Calls of etcd clients", &call_totals::of_method::count);
    by_method(
        "conclave_etcd_failed_calls_total",
        "Calls that ended with an error or a timeout",
        &call_totals::of_method::failed_count
    );
    constexpr bytes_view times = "conclave_etcd_call_seconds";
    out.head(times, "histogram", "Duration of calls, without streams, logins and waits for locks");
    out.histogram(times, {"kind", "read"}, from.reads);
    out.histogram(times, {"kind", "write"}, from.writes);
}

} // namespace

void add_key_metrics(prometheus::exposition& out, const key_facts& from) {
    out.gauge("conclave_etcd_keys", "Keys of etcd clients", from.key_count);
    out.gauge("conclave_etcd_size_bytes", "Size of all keys and their values", from.size);
    out.gauge(
        "conclave_etcd_stored_bytes", "Size of all keys with their history", from.stored_size
    );
    out.gauge("conclave_etcd_quota_bytes", "The stored size above which writes fail", from.quota);
    out.gauge("conclave_etcd_revision", "The newest revision", from.revision);
    out.gauge(
        "conclave_etcd_compacted_revision", "The revision of the last compaction", from.compacted
    );
    out.gauge("conclave_etcd_leases", "Leases of the ensemble", from.lease_count);
    out.counter(
        "conclave_etcd_leases_expired_total", "Leases that expired", from.expired_lease_count
    );
    out.gauge(
        "conclave_etcd_watchers", "Watches of etcd clients of this server", from.watcher_count
    );
    out.gauge(
        "conclave_etcd_watchers_behind", "Watches that lack changes", from.behind_watcher_count
    );
    out.gauge(
        "conclave_etcd_lock_waiters",
        "Calls of Lock and Campaign that wait at this server",
        from.lock_waiter_count
    );
    out.gauge(
        "conclave_etcd_authentication_enabled",
        "1 while etcd clients must log in",
        from.is_authentication_enabled
    );
    out.counter(
        "conclave_etcd_slow_calls_total",
        "Calls that took longer than slowRequestThresholdMs",
        from.calls.slow_count
    );
    out.counter(
        "conclave_etcd_denied_calls_total",
        "Calls with a wrong password or without permission",
        from.calls.denied_count
    );
    add_call_metrics(out, from.calls);
}

} // namespace conclave::admin
