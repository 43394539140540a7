/// Finds servers whose state differs from that of the others (zab 6.7).
///
/// Each server notes the digest of its state at the same places of the history. Followers report
/// theirs to the leader, which compares them at one zxid: a majority is right, and servers that
/// disagree with it must fetch the state again.
#pragma once

#include "server/core/replica/instant.hpp"
#include "server/core/replica/peer_message.hpp"
#include "server/core/zab/membership.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::replica {

/// Compares digests and says what follows; the replica sends the messages and leaves the ensemble.
///
/// Invariant: the points of a server are in ascending order of zxid, and bounded in number.
class divergence_detector {
public:
    explicit divergence_detector(server_id self) : self_(self) {}

    struct notice {
        server_id to;
        divergence_message what;
    };

    struct findings {
        std::vector<notice> notices; ///< to be sent to followers
        bytes own_divergence;        ///< why this server must not use its state; empty if it may
    };

    // ---- every server ----

    /// Digests are compared at these places.
    [[nodiscard]] static bool compares_at(zxid place);

    /// Notes the digest of the state at `at`, if that is a place at which servers compare.
    void note(zxid at, const rows::digest& value);

    /// A new epoch has begun: reports and comparisons start again.
    void restart();

    /// True once after a new point and after `restart`: time for `report` or `compare`.
    [[nodiscard]] bool take_news();

    /// Stops a server of an ensemble in which no majority agrees: any server that continued might
    /// be the wrong one. The first call after such a finding returns, so that its notices can
    /// leave.
    /// @throws std::runtime_error with a sentence for the operator
    void stop_if_undecided();

    [[nodiscard]] const std::deque<digest_point>& points() const { return points_; }

    // ---- followers ----

    /// The points that the leader does not have yet; nothing if it has all of them.
    [[nodiscard]] std::optional<digests_message> report(epoch in);

    /// The leader has found a difference. @return as `findings::own_divergence`
    [[nodiscard]] bytes on_notice(const divergence_message& what);

    // ---- the leader ----

    void learn(server_id follower, const std::vector<digest_point>& points);

    /// Compares the newest points that followers share with this server. A difference never
    /// disappears, so older points need no look.
    [[nodiscard]] findings compare(const zab::membership& members, epoch in, time_point now);

private:
    [[nodiscard]] findings
    judge_at(zxid at, const zab::membership& members, epoch in, time_point now);
    [[nodiscard]] findings separate_minority(zxid at, const rows::digest& right, epoch in);
    [[nodiscard]] bytes objection_to_own(zxid at, const rows::digest& right) const;
    [[nodiscard]] const rows::digest* digest_of(server_id which, zxid at) const;
    void log_undecided(zxid at, time_point now);

    server_id self_;
    std::deque<digest_point> points_;
    bool has_news_ = false;
    zxid reported_; ///< the newest point that the leader of this epoch has got
    std::map<server_id, std::deque<digest_point>> followers_; ///< reports of this epoch
    time_point next_log_{};
    std::optional<zxid> undecided_at_;
    bool may_stop_ = false;
};

} // namespace conclave::replica
