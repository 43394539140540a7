/// How the whole ensemble is, in one sentence and by member, from the point of view of one server.
#pragma once

#include "server/core/server.hpp"
#include "server/ports/admin/members/commit_times.hpp"
#include "server/ports/admin/members/member_directory.hpp"

#include <optional>
#include <vector>

namespace conclave::admin {

enum class member_state {
    in_sync,     ///< it leads, or follows and has everything that is committed, or nearly
    behind,      ///< it follows and lacks what was committed a second ago
    joining,     ///< it is connected and does not follow the leader yet
    looking,     ///< it is connected, and there is no leader
    unreachable, ///< it follows the leader, and has no connection to this server
    witness,     ///< its checkpoint is damaged: it votes, and serves no clients
    down,        ///< it does not answer
};

[[nodiscard]] bytes_view name_of(member_state state);

struct member_condition {
    server_id id;
    bool is_self = false;
    bool is_leader = false;
    bool is_voter = true;
    member_state state{};
    std::optional<std::int64_t> lag_transactions; ///< none: not known here
    std::optional<std::int64_t> behind_ms;
    std::optional<std::int64_t> silent_ms; ///< since the last contact; none: there was none
    bytes console;                         ///< URL for browsers; empty if there is none
    bytes version;                         ///< empty if it has not reported
    std::int64_t started_wall_ms = 0;
    bytes name{}; ///< for etcd clients; empty until it is published
};

enum class health_level {
    ok,
    degraded, ///< clients are served, and something should be repaired
    failing,  ///< there is no leader, or this server takes part in nothing
};

struct ensemble_health {
    health_level level{};
    bytes answer; ///< a sentence without an end
    std::size_t failures_survived = 0;
};

/// The facts from which the state of the ensemble follows.
struct ensemble_facts {
    replica::ensemble_status known;
    zab::membership_state members;
    bool refuses_writes = false; ///< the disk of this server is full
    bool is_witness = false;
    std::int64_t uptime_ms = 0;
    replica::instant now;
    /// The followers as their leader sees them, and the time of that. None: it has not reported.
    std::optional<std::vector<follower_report>> followers;
    replica::time_point followers_at{};
};

/// All members, in the order of their ids.
[[nodiscard]] std::vector<member_condition>
conditions_of(const ensemble_facts& facts, const member_directory& others);

[[nodiscard]] ensemble_health
health_of(const ensemble_facts& facts, const std::vector<member_condition>& members);

/// Returns "1,4,5" if these voters are in sync and need no other server; else it appends ": waiting
/// for ...". A server that does not serve has "unknown" as its list. The shell parses this text.
[[nodiscard]] bytes
voters_report(const replica::ensemble_status& known, const std::vector<member_condition>& members);

/// How many more of the servers in `alive` may fail, whichever they are, until no quorum is left.
[[nodiscard]] std::size_t
failures_survived(const zab::membership_state& members, std::vector<server_id> alive);

} // namespace conclave::admin
