/// Carries the remaining time of long leases from one leader to the next.
#pragma once

#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/replica/expiry_table.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace conclave::etcd {

struct lease_checkpoint {
    std::int64_t id{};
    std::int64_t remaining_ttl{}; ///< seconds; 0 withdraws the last checkpoint of the lease

    static void fields(auto& archive, auto& message) {
        archive(1, "ID", message.id);
        archive(2, "remaining_TTL", message.remaining_ttl);
    }
};

/// The request of the order `kv::method::lease_checkpoint`.
struct lease_checkpoint_request {
    std::vector<lease_checkpoint> checkpoints{};

    static void fields(auto& archive, auto& message) {
        archive(1, "checkpoints", message.checkpoints);
    }
};

/// Renewals are not replicated, so a new leader must give a lease its full time to live, and a
/// lease that outlasts the time between elections would never expire. The leader therefore logs the
/// remaining time of each lease that has been idle for an interval, and withdraws that checkpoint
/// when the lease is renewed after all.
///
/// A checkpoint binds only the leader that has logged it, so only the very next epoch may use it.
/// That makes it safe for a server to forget checkpoints at a restart, or not to know them at all.
///
/// Invariant: no client learns of a time beyond a checkpoint before its withdrawal is committed.
/// Owner: `lease_registry`; core thread only.
class lease_checkpoints {
public:
    using deadlines = replica::expiry_table<kv::lease_id>;

    explicit lease_checkpoints(std::chrono::seconds interval) : interval_(interval) {}

    // ---- every server ----

    void open(const kv::granted_lease& which);

    void close(kv::lease_id which) { long_leases_.erase(which); }

    /// The entry was logged in the epoch `in`.
    void on_applied(const lease_checkpoint& logged, epoch in);

    /// Shortens the deadlines, which are the full ones, at the start of the epoch after `previous`.
    void restart(epoch previous, deadlines& leases, replica::time_point now);

    // ---- the leader ----

    /// No effect unless this leader has proposed a checkpoint of the lease.
    void withdraw(kv::lease_id which, replica::time_point now);

    /// True until the withdrawal is applied.
    [[nodiscard]] bool is_outdated(kv::lease_id which) const { return outdated_.contains(which); }

    [[nodiscard]] bool has_outdated() const { return !outdated_.empty(); }

    /// Returns a bounded number of checkpoints, which the caller must propose. A lease for which
    /// `may_have_one` is false gets none, and loses the one that it has.
    [[nodiscard]] lease_checkpoint_request take_due(
        const deadlines& leases,
        function_ref<bool(kv::lease_id)> may_have_one,
        replica::time_point now
    );

    [[nodiscard]] std::optional<replica::time_point> next_deadline() const;

private:
    struct long_lease {
        std::chrono::seconds remaining{}; ///< as last logged; 0: unknown
        epoch logged_in;
        bool is_proposed = false; ///< by this server in its present epoch, and not withdrawn
    };

    [[nodiscard]] lease_checkpoint_request continue_pass(
        const deadlines& leases,
        function_ref<bool(kv::lease_id)> may_have_one,
        replica::time_point now
    );

    std::chrono::seconds interval_;
    std::map<kv::lease_id, long_lease> long_leases_;
    std::set<kv::lease_id> outdated_;
    std::vector<kv::lease_id> to_withdraw_;    ///< the outdated ones without a proposal
    std::optional<kv::lease_id> passed_until_; ///< nothing between two passes over all leases
    replica::time_point withdrawn_at_{};       ///< the last of those
    replica::time_point due_{};
};

} // namespace conclave::etcd
