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
    const key_settings& configured
)
    : keys_(keys)
    , usage_(used)
    , leases_(leases)
    , size_max_(configured.quota)
    , always_counts_history_(configured.quota_always_counts_history) {}

std::int64_t key_quota::used_size() const {
    return is_exempt()
               ? keys_.live_size()
               : usage_.size() + kv::lease_size * static_cast<std::int64_t>(leases_.count());
}

/// A restart with a higher quota ends the alarm.
bool key_quota::has_alarm() const {
    return used_size() > size_max_ || (!is_exempt() && usage_.alarm_quota() >= size_max_);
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
    if (used_size() + (is_exempt() ? 0 : promised_size_ + needed) > size_max_) {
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
    if (usage_.alarm_quota() != size_max_) {
        log(log_level::warning,
            "alarm NOSPACE raised: a write of an etcd client exceeds etcd.quotaBackendBytes, so "
            "puts and new leases are refused size_bytes={} quota_bytes={}. Run etcdctl compact, "
            "defrag and alarm disarm; delete keys first if they fill the quota without their "
            "history",
            used_size(),
            size_max_);
    }
    usage_.raise_alarm(size_max_);
}

void key_quota::warn_of_exemption() {
    if (is_exempt() && usage_.is_counted() && !std::exchange(has_warned_, true)) {
        log(log_level::warning,
            "etcd.quotaBackendBytes does not count the history of keys, because release 0.2.0 has "
            "written this store size_bytes={} quota_bytes={}. Only the disk limits the history. "
            "Set etcd.quotaAlwaysCountsHistory=true once the quota holds all changes between two "
            "compactions (docs/upgrade.md)",
            usage_.size(),
            size_max_);
    }
}

} // namespace conclave::etcd
