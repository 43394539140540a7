/// Derives the revision after a restore from the first epoch, which follows the clock (decision 6).
#pragma once

#include <conclave/jute.hpp>
#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::kv {

/// An epoch of the clock is a second, and no cluster sustains so many writes in one. With 2^31
/// epochs, revisions stay below 2^53, and so are exact in JavaScript.
inline constexpr std::int64_t revisions_per_epoch = 1'000'000;

[[nodiscard]] constexpr std::int64_t revisions_to_skip(std::int64_t restored, epoch first) {
    constexpr std::int64_t when_ahead_of_clock = 1'000'000'000;
    const std::int64_t target = first.value * revisions_per_epoch;
    return target > restored ? target - restored : when_ahead_of_clock;
}

/// The request of `method::begin`: empty, or the first epoch after a restore.
[[nodiscard]] inline bytes begin_request(epoch of_restore) {
    bytes request;
    if (of_restore != epoch{}) {
        jute::writer{request}(of_restore);
    }
    return request;
}

/// Returns 0 for any request that names no epoch.
[[nodiscard]] inline epoch restore_epoch_in(bytes_view request) {
    epoch first;
    jute::reader in{request};
    in(first);
    return in.ok() && in.rest().empty() ? first : epoch{};
}

} // namespace conclave::kv
