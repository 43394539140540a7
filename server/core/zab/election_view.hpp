/// What a server knows of an election, for those who ask why there is no leader.
#pragma once

#include "server/core/zab/message.hpp"

#include <chrono>
#include <optional>
#include <vector>

namespace conclave::zab {

/// What another member last said of itself.
struct told_status {
    role in{};
    server_id leader; ///< none if it knows none
    epoch promised;
    zxid last;
    bool is_impaired{}; ///< ranks last: its disk fails, it was deposed, or it is about to stop
    std::chrono::nanoseconds age{};
    bool is_bootstrapped{}; ///< a leader has written its membership
};

/// What it last answered when it was asked for its vote.
struct told_vote {
    epoch asked;
    denial answer{}; ///< none: it has granted
    std::chrono::nanoseconds age{};
};

/// The reason why a member keeps servers without data from beginning an ensemble.
enum class bootstrap_obstacle : std::uint8_t {
    none,
    data,          ///< it has data, or refuses the link without saying that it has none
    met_data,      ///< it is empty, but has met a server with data
    silence,       ///< only with `needs_all_members`
    other_servers, ///< in its configuration file; only with `needs_all_members`
};

struct peer_view {
    server_id id;
    bool is_linked{};
    bool is_disk_new{}; ///< its vote does not count until it has followed a leader
    std::optional<told_status> status;
    std::optional<told_vote> vote;
    bootstrap_obstacle obstacle{}; ///< none once this server has data
};

struct election_view {
    promise own_vote;    ///< the newest: to whom, for which epoch
    bool is_impaired{};  ///< this server must not lead now
    bool stands_aside{}; ///< it has no data and may not take that for a beginning
    bool is_electable{};
    bool is_disk_new{};           ///< as that of a peer
    std::vector<peer_view> peers; ///< the other members
    bool has_met_data{};          ///< it is empty, but has met a server with data
};

} // namespace conclave::zab
