/// Questions of etcd clients of this server about leases, which the leader answers.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/etcd/service/leases/lease_peer_messages.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::etcd {

/// A question is kept until the leader has answered it; the next leader is asked again.
///
/// Invariant: the questions from `first_unsent_` on are unknown to the leader of this epoch.
/// Owner: the service; core thread only.
class lease_questions {
public:
    enum class purpose { renewal, time_to_live, time_to_live_and_keys, list };

    struct question {
        kv::call_id from;
        kv::lease_id lease; ///< none for `list`
        purpose what{};
        bytes user{}; ///< an encoded `kv::caller`, if the answer depends on its rights
    };

    /// `boot`: unlike that of an earlier start of this server, whose questions a leader may still
    /// answer.
    explicit lease_questions(std::uint64_t boot)
        : next_number_((boot << 32U) + 1), first_unsent_(next_number_) {}

    void add(question asked) {
        numbers_.emplace(asked.from, next_number_);
        questions_.emplace(next_number_++, std::move(asked));
    }

    [[nodiscard]] bool has_unsent() const { return first_unsent_ != next_number_; }

    /// Questions that the leader of `in` does not know yet; a bounded number.
    [[nodiscard]] lease_questions_message take_unsent(epoch in);

    /// There is a new leader, or the link to it was broken.
    void send_again();

    /// Ends the question. @return nothing if it is not asked any more
    [[nodiscard]] std::optional<question> take(std::uint64_t number);

    /// The client has given up.
    void forget(kv::call_id from);

    [[nodiscard]] std::size_t count() const { return questions_.size(); }

private:
    std::map<std::uint64_t, question> questions_;
    std::set<std::pair<kv::call_id, std::uint64_t>> numbers_; ///< of all of them
    std::uint64_t next_number_;
    std::uint64_t first_unsent_;
};

} // namespace conclave::etcd
