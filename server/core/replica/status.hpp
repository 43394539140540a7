/// The read-only view of the replica: what four-letter words and the admin endpoint report.
#pragma once

#include "server/core/replica/availability.hpp"
#include "server/core/replica/beginning.hpp"
#include "server/core/replica/declared_status.hpp"
#include "server/core/replica/digest_point.hpp"
#include "server/core/replica/instant.hpp"
#include "server/core/replica/latency_histogram.hpp"
#include "server/core/replica/peer_message.hpp"
#include "server/core/zab/core_counters.hpp"
#include "server/core/zab/disk_pace.hpp"
#include "server/core/zab/election_view.hpp"
#include "server/core/zab/message.hpp"
#include "server/core/zab/progress.hpp"
#include "server/core/zab/round_trips.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace conclave::replica {

/// Counters since the start or the last reset.
struct counters {
    std::int64_t proposals = 0;
    std::int64_t proposal_size_last = -1; ///< octets; -1: none yet
    std::int64_t proposal_size_min = -1;
    std::int64_t proposal_size_max = -1;
    std::int64_t commits = 0;
    std::int64_t checkpoints = 0;
    latency_histogram election_time; ///< from losing a leader to serving again
    latency_histogram sync_time;     ///< from finding a leader to following it
    // From the leader's proposal of an entry, by the wall clocks:
    latency_histogram proposal_delay; ///< to its arrival at this follower
    latency_histogram commit_delay;   ///< to the news of its commit at this follower
    latency_histogram quorum_delay;   ///< to its commit at this leader
    latency_histogram stretch_time;   ///< of the core thread without a look at its sockets
};

struct election_note {
    std::int64_t wall_ms = 0; ///< when it was over
    std::chrono::milliseconds took{};
    server_id leader;
    epoch in;
};

struct status {
    bool serving = false;
    bool writes_refused = false; ///< the disk is full
    bytes input_stall;           ///< why requests have waited for long; empty if they have not
    zxid last_applied;
    std::int64_t uptime_ms = 0;
};

/// A checkpoint that is durable, and when it became so (the start of the server for the one that it
/// found).
struct checkpoint_point {
    zxid at;
    std::int64_t wall_ms = 0;
};

/// What a server told of its disk, and when.
struct heard_disk {
    disk_message told;
    std::int64_t wall_ms = 0;
};

/// A report of a server about itself, and the time of its arrival.
struct heard_report {
    server_id from;
    bytes content;
    time_point at{};
};

/// A server that follows this one, which leads.
struct follower_status {
    zxid acknowledged;
    zxid applied;
    zab::feeding fed_by{};
    std::int64_t silent_ms = 0; ///< since it last got on
    /// How long its last batch took, or its oldest unacknowledged batch has waited.
    std::int64_t acknowledge_ms = 0;
    std::int64_t round_trip_ms = 0; ///< of its last heartbeat, which needs no disk
};

struct member_status {
    server_id id;
    bool is_voter = true;
    std::uint32_t weight = 1;
    std::uint32_t group = 0;
    bytes address; ///< as its server line has it
    std::optional<follower_status> follower;
};

/// "leading", "following, not yet serving", ...
[[nodiscard]] bytes_view name(zab::role role);

/// What this server knows of its ensemble. A server alone is an ensemble of one.
struct ensemble_status {
    server_id self;
    server_id leader; ///< none without one
    zab::role role{};
    epoch current_epoch;
    epoch promised_epoch;
    zxid last_logged;
    zxid committed;
    bool is_alone = false;
    bool is_voter = true;
    bool awaits_vote = false; ///< it is a voter, but the ensemble has not admitted its disk yet
    bool is_joint = false;    ///< a change of the membership is under way
    /// Its leader's release takes the requests of operators only at its own admin endpoint.
    bool has_older_leader = false;
    zxid membership_version;
    bytes quarantine;      ///< why it takes part in nothing any more; empty if it does
    bytes second_ensemble; ///< a sentence about a member with other data; empty if there is none
    bool yields = false;   ///< to that second ensemble, so this server is not ready
    beginning began;
    std::int64_t leaderless_ms = 0;
    std::int64_t role_ms = 0;        ///< since its role last changed
    std::uint64_t received_size = 0; ///< of entries and snapshots from its leader
    std::size_t in_flight_count = 0; ///< writes of this server that are not applied yet
    std::size_t in_flight_size = 0;
    std::size_t forwarded_count = 0; ///< of other servers, while it leads
    std::size_t barrier_count = 0;   ///< that wait for a quorum, while it leads
    std::size_t unsaved_size = 0;    ///< bytes that wait for the next checkpoint
    std::size_t saving_size = 0;     ///< bytes of the checkpoint that is being written
    std::vector<member_status> members;
    bytes other_lines; ///< how the server lines of the configuration differ; empty if they do not
    declared_status declared;
    /// Completes "waiting for". It is empty if the newest membership is committed, and each of its
    /// voters is connected and has a vote that counts.
    bytes voters_await;
    zab::core_counters counted;
    std::map<server_id, zab::round_trips> heartbeat_times; ///< from the times in which it has led
    availability available{};
    zab::pace disk_pace{};
    std::int64_t overdue_checkpoint_ms = 0; ///< how long it has run; 0 if none is overdue
    std::int64_t paused_ms = 0;             ///< see `pause_meter`
};

} // namespace conclave::replica
