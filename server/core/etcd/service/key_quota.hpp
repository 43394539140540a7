/// The limit for the size of the keys with their history.
#pragma once

#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/etcd/kv/state/usage.hpp"
#include "server/core/etcd/service/leases/lease_registry.hpp"
#include "server/core/etcd/service/settings.hpp"

#include <cstdint>
#include <deque>

#include "conclave/types.hpp"

namespace conclave::etcd {

/// The leader refuses a write that may end above the quota before the write is in the log, so the
/// quota has no influence on how an order is carried out. The refusal is an entry, and raises the
/// alarm NOSPACE on every member. As in etcd, all writes that need space are refused while the
/// alarm is raised. It ends when a client disarms it, or when a compaction frees space.
///
/// Release 0.2.0 counted only the newest value of each key. A store that it has written is exempt:
/// it keeps that rule until the operator chooses otherwise, so that an upgrade stops no writes.
///
/// Owner: the service; core thread only.
class key_quota {
public:
    /// The first four must outlive this. `tenant`: its name; empty for `default`.
    key_quota(
        const kv::state& keys,
        kv::usage& used,
        const lease_registry& leases,
        const key_settings& configured,
        bytes tenant = {}
    );

    /// A write that the leader is about to propose.
    struct proposal {
        kv::method what{};
        bytes_view request;
        zxid previous; ///< the entry before it
    };

    enum class admission {
        admitted,
        exceeds_quota,
        /// Its refusal must not raise the alarm: an earlier entry may end it in the meantime.
        meets_alarm,
    };

    /// Decides about the write, and sets its space aside until it is finished.
    /// `finished`: all orders up to here are.
    [[nodiscard]] admission admit(const proposal& next, zxid finished);

    /// The rows that the admitted writes after `finished` may add, as `kv::txn_cost` counts them.
    [[nodiscard]] std::size_t promised_row_count(zxid finished);

    // ---- entries, in the order of the log ----

    void on_order(const kv::order& what);
    void on_refusal();

    void on_disarmed() { usage_.end_alarm(); }

    /// Logs one warning if the store is exempt.
    void warn_of_exemption();

    [[nodiscard]] bool has_alarm() const;

    /// The bytes that count against the quota.
    [[nodiscard]] std::int64_t used_size() const;

private:
    /// The space of an order that is proposed and not finished.
    struct promise {
        zxid previous;
        std::int64_t size{};
        std::size_t row_count{};
    };

    [[nodiscard]] bool is_exempt() const {
        return usage_.is_exempt() && !settings_.quota_always_counts_history;
    }

    void forget_promises(zxid finished);

    const kv::state& keys_;
    kv::usage& usage_;
    const lease_registry& leases_;
    const key_settings& settings_;
    const bytes tenant_;
    std::deque<promise> promises_;
    std::int64_t promised_size_ = 0;
    std::size_t promised_row_count_ = 0;
    bool has_warned_ = false;
};

} // namespace conclave::etcd
