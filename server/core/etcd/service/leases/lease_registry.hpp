/// When the leases of etcd clients expire, as the leader knows it.
#pragma once

#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/etcd/service/leases/lease_checkpoints.hpp"
#include "server/core/etcd/service/leases/lease_peer_messages.hpp"
#include "server/core/replica/expiry_delay.hpp"
#include "server/core/replica/expiry_table.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::etcd {

/// The leader renews leases, says how long they live, and finds those that have expired. Each
/// answer waits for a barrier that begins after the renewal: a next leader, which gives a renewed
/// lease its full time, began later still, and a server that leads no longer answers nothing.
///
/// Invariant: the answer about a lease whose end is proposed waits for that end, and the answer
/// about one with an outdated checkpoint waits for its withdrawal.
/// Owner: the service; core thread only. All servers keep the leases, so that any can lead.
class lease_registry {
public:
    /// The answers for one server.
    using addressed_answers = std::pair<server_id, std::vector<lease_answer>>;

    /// A time to live may be 285 years, which the sum with the present time could not hold.
    static constexpr std::chrono::seconds timeout_max = std::chrono::hours{24 * 36500};

    /// See `lease_checkpoints` for the interval.
    explicit lease_registry(std::chrono::seconds checkpoint_interval);

    // ---- every server ----

    void open(const kv::granted_lease& which, replica::time_point now);

    /// It is revoked. @return the answers that waited for this
    [[nodiscard]] std::vector<addressed_answers> close(kv::lease_id which);

    /// An entry with checkpoints, which was logged in the epoch `in`, is applied.
    void on_checkpoints(const lease_checkpoint_request& logged, epoch in);

    /// This server serves in the epoch `begun`. A lease lives for its full time, unless `previous`,
    /// the epoch before it in the history, has left a checkpoint. Servers ask again what they have
    /// asked in earlier epochs.
    void restart(epoch begun, epoch previous, replica::time_point now);

    [[nodiscard]] std::size_t count() const { return leases_.count(); }

    // ---- the leader ----

    /// Null if there is no such lease.
    [[nodiscard]] const replica::expiring_state* find(kv::lease_id which) const {
        return leases_.find(which);
    }

    /// Renews the leases for which that was asked.
    void receive(server_id from, const lease_questions_message& what, replica::time_point now);

    /// There are questions for which no barrier was requested, and they should wait no longer.
    [[nodiscard]] bool wants_barrier(replica::time_point now) const;

    /// They wait for the barrier of that token from now on.
    void assign_barrier(std::uint64_t token);

    /// The barrier is confirmed, and what was committed before it is applied.
    [[nodiscard]] std::vector<addressed_answers>
    answer(std::uint64_t token, replica::time_point now);

    /// Answers only the renewals of leases that live. The barrier is confirmed, but orders before
    /// it may be unfinished; `may_end` tells whether one of those revokes a lease. Unless
    /// `may_overtake`, the renewals of each server keep their order, as those of a stream of etcd
    /// do.
    [[nodiscard]] std::vector<addressed_answers> answer_renewals(
        std::uint64_t token,
        replica::time_point now,
        function_ref<bool(kv::lease_id)> may_end,
        bool may_overtake
    );

    /// The end of the lease is proposed.
    void mark_closing(kv::lease_id which);

    /// A proposed end was refused. Unless there is another one, the lease gets its full time again.
    void spare(kv::lease_id which, replica::time_point now);

    [[nodiscard]] std::vector<kv::lease_id>
    expired(const replica::expiry_delay& by, replica::time_point now) const {
        return by.expired(leases_, now);
    }

    /// See `lease_checkpoints::take_due`.
    [[nodiscard]] lease_checkpoint_request
    take_checkpoints(function_ref<bool(kv::lease_id)> may_have_one, replica::time_point now);

    /// When `expired` or `take_checkpoints` may have a result.
    [[nodiscard]] std::optional<replica::time_point> next_deadline(const replica::expiry_delay& by
    ) const;

    /// True if questions still need a barrier.
    [[nodiscard]] bool has_unasked() const { return !unasked_.empty(); }

private:
    struct asked_lease {
        server_id from;
        epoch in;
        lease_question what;
        bool has_awaited_entry = false;
    };

    void ask_again_about(kv::lease_id which);
    [[nodiscard]] std::set<kv::lease_id> leases_that_await_answers() const;
    [[nodiscard]] lease_answer
    answer_of(const lease_question& asked, replica::time_point now) const;

    replica::expiry_table<kv::lease_id> leases_;
    lease_checkpoints checkpoints_;
    epoch begun_;
    /// Questions of a follower that serves in a new epoch before this leader does.
    std::vector<std::pair<server_id, lease_questions_message>> early_;
    std::vector<asked_lease> unasked_;
    replica::time_point unasked_since_{};
    std::map<std::uint64_t, std::vector<asked_lease>> asked_; ///< by the token of their barrier
    std::multimap<kv::lease_id, asked_lease> awaiting_entry_;
    std::multiset<kv::lease_id> proposed_ends_;
};

} // namespace conclave::etcd
