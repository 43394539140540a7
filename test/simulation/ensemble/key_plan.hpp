/// The behaviour of etcd clients in a run. Drawn from a source of its own, so that the faults and
/// the ZooKeeper clients of a seed are those that it always had.
#pragma once

#include "test/simulation/ensemble/random.hpp"

#include <cstddef>

namespace conclave::ensemble {

struct key_plan {
    std::uint32_t clients = 0; ///< 0: the run has ZooKeeper clients only

    nanoseconds think{};                ///< between two bursts of one client
    std::uint64_t burst_max = 1;        ///< calls begun at once
    std::size_t backlog_max = SIZE_MAX; ///< unanswered calls at which a client pauses
    double reads = 0.5;                 ///< share of the calls
    double serializable = 0;            ///< share of the reads
    std::uint64_t cold_keys = 0;
    bool has_long_keys = false; ///< some differ only after hundreds of bytes
    double compact = 0;         ///< per write: it is a compaction
    double move = 0;            ///< per burst: the client goes to another server
    double abandon = 0;         ///< per burst: it gives up its oldest call
    double stall = 0;           ///< per burst: it does not read one of its streams for a while
    double slow_network = 0;    ///< per message

    std::uint64_t flood_rate = 0; ///< see `key_world::flood`

    // Settings of the servers.
    std::size_t steps_at_once = 1000;     ///< a few: all work is cut in pieces
    std::size_t stream_unsent_max = 0;    ///< little: watches fall behind; 0: as usual
    std::int64_t quota = 0;               ///< 0: as usual
    std::size_t uncommitted_size_max = 0; ///< little: requests wait at the server; 0: as usual
    nanoseconds compaction_period{};      ///< 0: never
    nanoseconds progress_interval{};
    std::chrono::seconds lease_checkpoint_interval{}; ///< 0: as usual

    /// The previous release is in use at first, and is replaced one server at a time.
    bool is_upgrade = false;
    bool uses_all_ports = false; ///< see key_liveness.cpp
};

/// `port_count` is the number of servers in the liveness mode, and otherwise 0.
[[nodiscard]] key_plan draw_key_plan(random_source random, std::uint32_t port_count);

} // namespace conclave::ensemble
