/// When the leases of etcd clients expire, as the leader knows it.
#pragma once

#include "server/core/etcd/kv/state/state.hpp"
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
/// answer waits for a barrier that begins after the renewal: a next leader, which gives every lease
/// its full time, began later still, and a server that leads no longer answers nothing.
///
/// Invariant: the answer about a lease whose end is proposed waits for that end.
/// Owner: the service; core thread only. All servers keep the leases, so that any can lead.
class lease_registry {
public:
    /// The answers for one server.
    using addressed_answers = std::pair<server_id, std::vector<lease_answer>>;

    /// A time to live may be 285 years, which the sum with the present time could not hold.
    static constexpr std::chrono::seconds timeout_max = std::chrono::hours{24 * 36500};

    lease_registry();

    // ---- every server ----

    void open(const kv::granted_lease& which, replica::time_point now);

    /// It is revoked. @return the answers that waited for this
    [[nodiscard]] std::vector<addressed_answers> close(kv::lease_id which);

    /// This server serves in that epoch: all leases live for their full time. Servers ask again
    /// what they have asked in earlier epochs.
    void restart(epoch begun, replica::time_point now);

    [[nodiscard]] std::size_t count() const { return leases_.count(); }

    // ---- the leader ----

    /// Null if there is no such lease.
    [[nodiscard]] const replica::expiring_state* find(kv::lease_id which) const {
        return leases_.find(which);
    }

    /// Renews the leases for which that was asked.
    void receive(server_id from, const lease_questions_message& what, replica::time_point now);

    /// There are questions for which no barrier was requested.
    [[nodiscard]] bool wants_barrier() const { return !unasked_.empty(); }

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

    [[nodiscard]] std::optional<replica::time_point> next_deadline(const replica::expiry_delay& by
    ) const {
        return by.next_deadline(leases_);
    }

private:
    struct asked_lease {
        server_id from;
        epoch in;
        lease_question what;
    };

    [[nodiscard]] lease_answer
    answer_of(const lease_question& asked, replica::time_point now) const;

    replica::expiry_table<kv::lease_id> leases_;
    std::vector<asked_lease> unasked_;
    std::map<std::uint64_t, std::vector<asked_lease>> asked_; ///< by the token of their barrier
    std::multimap<kv::lease_id, asked_lease> awaiting_close_;
    std::multiset<kv::lease_id> proposed_ends_;
};

} // namespace conclave::etcd
