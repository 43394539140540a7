#include "server/core/etcd/service/key_quota.hpp"

#include "server/core/etcd/kv/state/space_needed.hpp"

#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::etcd {

key_quota::key_quota(
    const kv::state& keys, kv::usage& used, const lease_registry& leases, std::int64_t size_max
)
    : keys_(keys)
    , usage_(used)
    , leases_(leases)
    , size_max_(size_max)
    , compacted_at_start_(keys.compacted()) {}

std::int64_t key_quota::used_size() const {
    return usage_.is_exempt()
               ? keys_.live_size()
               : usage_.size() + kv::lease_size * static_cast<std::int64_t>(leases_.count());
}

/// A restart with a higher quota ends the alarm.
bool key_quota::has_alarm() const {
    return used_size() > size_max_ || usage_.alarm_quota() >= size_max_;
}

key_quota::admission key_quota::admit(const proposal& next, zxid finished) {
    while (!promises_.empty() && promises_.front().previous < finished) {
        promised_size_ -= promises_.front().size;
        promises_.pop_front();
    }
    const std::int64_t needed = keys_.space_needed(next.what, next.request);
    if (needed == 0) {
        return admission::admitted;
    }
    if (used_size() + (usage_.is_exempt() ? 0 : promised_size_ + needed) > size_max_) {
        return admission::exceeds_quota;
    }
    if (has_alarm()) {
        return admission::meets_alarm;
    }
    promises_.push_back({next.previous, needed});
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
    if (usage_.is_exempt()) {
        if (!usage_.is_counted() || usage_.size() > size_max_) {
            return;
        }
        usage_.end_exemption(); // only a leader that counts the history refuses at this size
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

bool key_quota::review_exemption(bool is_leading) {
    if (!usage_.is_exempt() || !usage_.is_counted()) {
        return false;
    }
    // The history of a store with regular compactions may double before the next one.
    const std::int64_t live_size = keys_.live_size();
    const bool has_room = usage_.size() - live_size <= (size_max_ - live_size) / 2;
    // The leader of a follower may be an earlier version, under which the history still grows.
    if (has_room && (is_leading || keys_.compacted() > compacted_at_start_)) {
        usage_.end_exemption();
        log(log_level::warning,
            "etcd.quotaBackendBytes counts the history of keys from now on size_bytes={} "
            "quota_bytes={}. It must hold all changes between two compactions",
            usage_.size(),
            size_max_);
        return true;
    }
    if (usage_.size() > size_max_ && !std::exchange(has_warned_, true)) {
        log(log_level::warning,
            "the keys with their history exceed the quota, which the previous version did not "
            "count size_bytes={} quota_bytes={}. Writes continue, and only the disk limits the "
            "history. Run etcdctl compact and set etcd.autoCompactionRetention, or raise "
            "etcd.quotaBackendBytes",
            usage_.size(),
            size_max_);
    }
    return false;
}

} // namespace conclave::etcd
