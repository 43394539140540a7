/// A server copies and hashes a write in one piece, and is silent meanwhile. The server of the
/// client therefore announces a large write, and all servers extend their timeouts (zab 2.12).
#include "server/core/replica/replica.hpp"

#include <algorithm>
#include <chrono>

namespace conclave::replica {

namespace {

/// Allows for a host with a twentieth of a core. The default request limits are below one step.
std::chrono::seconds delay_of_write(std::uint64_t size) {
    constexpr std::uint64_t size_per_second = std::uint64_t{2} << 20U;
    constexpr std::uint64_t seconds_max = 30;
    return std::chrono::seconds{
        static_cast<std::int64_t>(std::min(size / size_per_second, seconds_max))};
}

} // namespace

void replica::expect_write(std::uint64_t size) {
    core_->note_time(now_.monotonic);
    core_->extend_timeout(delay_of_write(size));
}

/// @return true if the write is large, so that the announcement must leave before any work on it
bool replica::announce_write(std::uint64_t size) {
    if (delay_of_write(size).count() == 0 || link_versions_.empty()) {
        return false;
    }
    next_announcement_ = now_.monotonic + std::chrono::seconds{1};
    // A write that waits for a dead leader must not postpone the election.
    if (current_availability() == availability::serving) {
        expect_write(size);
        for (const auto& [peer, version] : link_versions_) {
            port_.send(peer, encode_message(large_write_message{size}));
        }
    }
    return true;
}

void replica::repeat_announcement() {
    if (now_.monotonic >= next_announcement_ && !announce_write(writes_.largest_size())) {
        next_announcement_ = time_point::max();
    }
}

} // namespace conclave::replica
