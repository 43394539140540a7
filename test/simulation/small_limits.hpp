/// Limits that simulated clients reach with kilobytes, for all simulators of whole servers.
#pragma once

#include "server/core/settings.hpp"

#include <cstdint>
#include <limits>

#include "conclave/function_ref.hpp"

namespace conclave::simulation {

struct drawn_limits {
    zookeeper::limit_settings limits;
    replica::flow_limits flow;
    replica::turn_limits turns;
    std::size_t unfinished_size_max = etcd::key_settings{}.unfinished_size_max;
    std::size_t dirty_size_max = replica::checkpoint_settings{}.dirty_size_max;
    std::uint64_t log_room = std::numeric_limits<std::uint64_t>::max();
    std::uint64_t log_reserve = 0; ///< ample where the room is small, so that deletions always fit
};

/// Each limit that stops input is small in about half of the draws, so that no limit hides another.
/// `below(n)` draws a number in [0, n).
inline drawn_limits draw_small_limits(function_ref<std::uint64_t(std::uint64_t)> below) {
    const auto draw = [&](auto& limit, std::uint64_t least, std::uint64_t most) {
        const std::uint64_t small = least + below(most - least + 1);
        limit = below(2) == 0 ? small : limit;
    };
    drawn_limits drawn;
    zookeeper::limit_settings& limits = drawn.limits;
    draw(drawn.dirty_size_max, 500, 20'000);
    draw(drawn.flow.dirty_backlog_max, 2000, 40'000);
    draw(drawn.unfinished_size_max, 100, 5000);
    draw(drawn.flow.uncommitted_size_max, 500, 10'000);
    draw(limits.outstanding_max, 1, 20);
    draw(limits.waiting_per_connection_max, 1, 20);
    draw(limits.deferred_per_connection_max, 1, 10);
    draw(limits.waiting_content_max, 100, 5000);
    draw(drawn.log_room, 1, 50'000);
    draw(drawn.turns.batch_steps, 1, 30);
    draw(drawn.turns.shared_write_size_max, 100, 10'000);
    draw(drawn.turns.light_steps, 1, 4);
    if (below(4) != 0) { // long reads and long entries are made of a few nodes then
        drawn.turns.connection_steps = 1 + below(8);
        drawn.turns.log_steps = 1 + below(12);
    }
    draw(drawn.flow.swept_page_size_max, 0, 20'000);
    draw(drawn.flow.scattered_count_max, 5, 200);
    drawn.log_reserve = drawn_limits{}.log_room - drawn.log_room;
    return drawn;
}

} // namespace conclave::simulation
