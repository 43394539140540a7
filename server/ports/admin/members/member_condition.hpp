/// The condition of each member, from the point of view of one server.
#pragma once

#include "server/core/server.hpp"
#include "server/ports/admin/members/member_directory.hpp"

#include <algorithm>
#include <map>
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
    bytes name{};          ///< for etcd clients; empty until it is published
    bool is_stuck = false; ///< it does not acknowledge writes, whatever role it reports
    bool is_disk_full = false;
    std::vector<finding> problems{}; ///< those that `state` does not express
};

/// The alarms of etcd's API that refuse writes on all members.
struct alarm_facts {
    bool exceeds_quota = false;
    bool no_space = false; ///< raised by a client
    bool corrupt = false;  ///< raised by a client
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
    std::map<server_id, replica::heard_disk> disks;
    alarm_facts alarms;
    bytes input_stall;                     ///< see `replica::status`
    std::chrono::milliseconds order_lag{}; ///< see `etcd::service::order_lag`
    bool has_found_damage = false;         ///< since the start; it may be repaired by now
    bool is_only_copy_damaged = false;
    bool do_others_have_leader = false;
    bool has_been_ready = false; ///< since the start

    [[nodiscard]] bool is_serving() const {
        return known.role == zab::role::leading || known.role == zab::role::following;
    }

    /// Null if the leader has not reported that follower.
    [[nodiscard]] const follower_report* follower(server_id id) const {
        if (!followers) {
            return nullptr;
        }
        const auto found = std::ranges::find(*followers, id, &follower_report::id);
        return found == followers->end() ? nullptr : &*found;
    }
};

/// All members, in the order of their ids.
[[nodiscard]] std::vector<member_condition>
conditions_of(const ensemble_facts& facts, const member_directory& others);

/// Returns "1,4,5" if these voters are in sync and need no other server; else it appends ": waiting
/// for ...". A server that does not serve has "unknown" as its list. The shell parses this text.
[[nodiscard]] bytes
voters_report(const replica::ensemble_status& known, const std::vector<member_condition>& members);

/// Returns "1.2 s", "45 s" or "12 min".
[[nodiscard]] bytes duration_text(std::int64_t ms);

} // namespace conclave::admin
