/// Decides whether a copy has every write that ZooKeeper has acknowledged
/// (docs/decisions/0012-a-takeover-proves-its-copy.md).
#pragma once

#include <conclave/server_list.hpp>

#include <chrono>
#include <map>
#include <optional>

namespace conclave::takeover {

using instant = std::chrono::steady_clock::time_point;

enum class member_state {
    unreachable, ///< it may be running
    running,
    stopped,
};

/// ZooKeeper has no command that ends writes. They end when the leader loses its quorum, and a
/// leader that still runs then can be asked whether it has sent everything. The proof holds if, on
/// one link to the leader and in this order,
///
/// 1. a quorum was seen running, so no firewall makes running servers look stopped;
/// 2. so many servers stopped that the others are no quorum;
/// 3. the leader answered an echo that was requested `quiet_time` after that, and `quiet_time`
///    after the last transaction.
///
/// The caller passes the times at which things were observed; their order of arrival does not
/// matter between the members and the link. For a standalone server, the link is its log file, and
/// an echo is a read up to the end of that file.
class switch_proof {
public:
    /// Gives the leader time to process the last acknowledgements of a stopped follower.
    static constexpr std::chrono::milliseconds quiet_time{20};

    /// Servers that stay at their address keep their state.
    void on_members(const server_list& members, instant at);
    void on_member_state(server_id id, member_state state, instant at);

    void on_linked(server_id leader, instant at);

    void on_transaction(instant at) { last_transaction_ = at; }

    void on_echo(instant requested_at) { last_echo_ = requested_at; }

    void on_ping(instant at);
    void on_unlinked(bool is_closed_by_leader);

    [[nodiscard]] const server_list& members() const { return members_; }

    [[nodiscard]] member_state state_of(server_id id) const;

    [[nodiscard]] server_id leader() const { return leader_; }

    [[nodiscard]] bool is_linked() const { return is_linked_; }

    /// True unless the stopped servers rule out a quorum.
    [[nodiscard]] bool may_have_quorum() const { return !quorum_lost_; }

    [[nodiscard]] bool are_all_voters_stopped() const;

    /// Until then, a state of `unreachable` says nothing about the network.
    [[nodiscard]] bool are_all_voters_probed() const;

    /// True if the leader is not one of the members, or has a quorum that cannot be seen from here.
    [[nodiscard]] bool is_view_wrong() const;

    /// While the link exists, a late transaction suspends the proof until the next echo.
    [[nodiscard]] bool holds() const;

    /// Observers come first, then followers until the quorum is lost, then the leader, then the
    /// remaining followers.
    [[nodiscard]] std::optional<server_id> next_to_stop() const;

    /// True if the others cannot be a quorum without this server.
    [[nodiscard]] bool is_needed_for_quorum(server_id id) const;

private:
    void count_members(instant at);

    server_list members_;
    std::map<server_id, member_state> states_;
    server_id leader_;
    bool is_linked_ = false;
    bool has_seen_quorum_ = false; ///< on the newest link
    std::optional<instant> quorum_lost_;
    int pings_without_quorum_ = 0;
    instant last_transaction_;
    std::optional<instant> last_echo_;
};

} // namespace conclave::takeover
