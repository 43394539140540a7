#include "server/core/etcd/service/key_quota.hpp"

#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/core/etcd/kv/state/space_needed.hpp"
#include "server/core/rows/steps.hpp"

#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::etcd {

key_quota::key_quota(
    const kv::state& keys,
    kv::usage& used,
    const lease_registry& leases,
    const key_settings& configured,
    bytes tenant
)
    : keys_(keys)
    , usage_(used)
    , leases_(leases)
    , settings_(configured)
    , tenant_(std::move(tenant)) {}

std::int64_t key_quota::used_size() const {
    const std::int64_t own =
        is_exempt() ? keys_.live_size()
                    : usage_.size() + kv::lease_size * static_cast<std::int64_t>(leases_.count());
    return own + (settings_.other_size ? settings_.other_size() : 0);
}

/// A restart with a higher quota ends the alarm.
bool key_quota::has_alarm() const {
    return used_size() > settings_.quota ||
           (!is_exempt() && usage_.alarm_quota() >= settings_.quota);
}

void key_quota::forget_promises(zxid finished) {
    while (!promises_.empty() && promises_.front().previous < finished) {
        promised_size_ -= promises_.front().size;
        promised_row_count_ -= promises_.front().row_count;
        promises_.pop_front();
    }
}

std::size_t key_quota::promised_row_count(zxid finished) {
    forget_promises(finished);
    return promised_row_count_;
}

key_quota::admission key_quota::admit(const proposal& next, zxid finished) {
    forget_promises(finished);
    const std::int64_t needed = keys_.space_needed(next.what, next.request);
    if (needed == 0) {
        return admission::admitted;
    }
    if (used_size() + (is_exempt() ? 0 : promised_size_ + needed) > settings_.quota) {
        return admission::exceeds_quota;
    }
    if (has_alarm()) {
        return admission::meets_alarm;
    }
    std::size_t row_count = 1 + static_cast<std::size_t>(needed) / rows::bytes_per_step;
    if (next.what == kv::method::txn) {
        kv::for_each_operation(next.what, next.request, [&](const auto& each, std::size_t) {
            row_count += each.is_change ? 1 : 0;
        });
    }
    promises_.push_back({next.previous, needed, row_count});
    promised_row_count_ += row_count;
    promised_size_ += needed;
    return admission::admitted;
}

/// The leader decides: if it has accepted a write that needs space, it has no alarm.
void key_quota::on_order(const kv::order& what) {
    if (usage_.alarm_quota() != 0 && keys_.space_needed(what.what, what.request) != 0) {
        usage_.end_alarm();
    }
}

void key_quota::on_refusal() {
    if (is_exempt()) {
        return; // its alarm follows from the size alone
    }
    if (usage_.alarm_quota() != settings_.quota) {
        log(log_level::warning,
            "alarm NOSPACE raised: a write of an etcd client exceeds {}, so "
            "puts and new leases are refused size_bytes={} quota_bytes={}. Run etcdctl compact, "
            "defrag and alarm disarm; conclave why full shows what else fills the quota",
            tenant_.empty() ? "etcd.quotaBackendBytes" : "the bytes of tenant " + tenant_,
            used_size(),
            settings_.quota);
    }
    usage_.raise_alarm(settings_.quota);
}

void key_quota::warn_of_exemption() {
    if (is_exempt() && usage_.is_counted() && !std::exchange(has_warned_, true)) {
        log(log_level::warning,
            "etcd.quotaBackendBytes does not count the history of keys, because release 0.2.0 has "
            "written this store size_bytes={} quota_bytes={}. Only the disk limits the history. "
            "Set etcd.quotaAlwaysCountsHistory=true once the quota holds all changes between two "
            "compactions (docs/upgrade.md)",
            usage_.size(),
            settings_.quota);
    }
}

} // namespace conclave::etcd
