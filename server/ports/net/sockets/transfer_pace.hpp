/// The size of the next read or write of a link between servers.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

namespace conclave::net {

/// A link makes one read and one write for each batch of the core thread, and heartbeats share it
/// with megabytes of entries. With a fixed size, batches of 10 ms would delay them by a whole
/// election timeout. So a link that has a backlog transfers more when batches take longer.
class transfer_pace {
public:
    using clock = std::chrono::steady_clock;

    static constexpr std::size_t size_min = std::size_t{64} << 10U; ///< also for each millisecond
    static constexpr std::size_t size_max = std::size_t{4} << 20U;

    /// Returns the bytes that the transfer which begins now may move.
    [[nodiscard]] std::size_t begin(clock::time_point now) {
        begun_ = now;
        return size_;
    }

    void end(std::size_t moved_size, clock::time_point now) {
        // The time of the first full transfer may be that of an idle link.
        const bool is_full = moved_size >= size_min;
        const bool has_backlog = std::exchange(was_full_, is_full) && is_full;
        const auto took_ms =
            static_cast<std::size_t>((now - begun_) / std::chrono::milliseconds{1});
        size_ = has_backlog ? std::clamp(took_ms * size_min, size_min, size_max) : size_min;
    }

private:
    clock::time_point begun_;
    std::size_t size_ = size_min;
    bool was_full_ = false;
};

} // namespace conclave::net
