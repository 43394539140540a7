#include "server/ports/net/peers/two_ensembles.hpp"

#include <fmt/chrono.h>

#include <ctime>

namespace conclave::net {

namespace {

std::string beginning_text(const replica::beginning& of) {
    constexpr std::int64_t ms_per_second = 1000;
    if (of.wall_ms == 0) {
        return "no election yet, or before release 0.4.0";
    }
    return fmt::format(
        "{:%FT%TZ}, {}",
        fmt::gmtime(std::time_t{of.wall_ms / ms_per_second}),
        of.had_data ? "from earlier data" : "as a new store"
    );
}

} // namespace

std::string describe_two_ensembles(const peer_hello& own, const peer_hello& other) {
    const bool is_own_first = own.began.wall_ms <= other.began.wall_ms;
    const peer_hello& first = is_own_first ? own : other;
    const peer_hello& second = is_own_first ? other : own;
    // Clusters with different ids number their members independently.
    const auto name_of = [&](const peer_hello& each) {
        return own.mark.number == other.mark.number ? fmt::format("server {}", each.server.value)
                                                    : fmt::format("cluster {:x}", each.mark.number);
    };
    return fmt::format(
        fmt::runtime(
            first.began.wall_ms != 0
                ? "There are two ensembles: {} began first ({}), {} later ({}). {}"
                : "There are two ensembles; which began first is unknown: {} ({}), {} ({}). {}"
        ),
        name_of(first),
        beginning_text(first.began),
        name_of(second),
        beginning_text(second.began),
        "Each may have the only copy of its writes, so keep all data directories. Stop the servers "
        "of the unwanted side, and follow docs/repair.md#two-ensembles"
    );
}

} // namespace conclave::net
