/// All that one connection costs (decision 20).
#pragma once

#include "server/core/replica/instant.hpp"
#include "server/core/rows/disk_turn.hpp"

#include <cstdint>
#include <functional>
#include <list>

namespace conclave::replica {

/// A service keeps one for each connection, and for its own long work. It must not move while it
/// waits, and `turn_schedule::close` must precede its end.
struct account {
    enum class wait : std::uint8_t { none, turn, rows, memory };

    /// Continues the work for which it has waited. It may be empty.
    std::function<void()> take_turn{};
    rows::requester requester = rows::requester::server;

    // Its service changes these.
    std::size_t write_size = 0;        ///< of its writes in flight, see `turn_limits`
    std::size_t unpaid_size = 0;       ///< bytes of answers that it owes to a budget
    std::uint64_t unsampled_count = 0; ///< its operations that the `load_profile` does not have

    // `turn_schedule` changes these.
    std::uint64_t busy_until = 0; ///< on the clock of the schedule; beyond the round it is debt
    std::uint64_t batch = 0;      ///< the last one in which it has worked
    std::size_t batch_steps = 0;  ///< in that batch
    bool has_whole_turn = false;  ///< in that batch
    time_point paused_until{};    ///< its writes, under overload
    std::size_t read_size = 0;    ///< bytes that its unfinished reads hold
    wait awaits = wait::none;
    std::list<account*>::iterator place{}; ///< among those that await the same
    rows::fetch_ticket awaited = 0;
    unsigned fruitless_count = 0; ///< waits for the disk since it has found a row in memory
};

} // namespace conclave::replica
