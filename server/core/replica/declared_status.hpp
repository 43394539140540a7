/// Tells operators how far the members are from the declared ones (decision 21).
#pragma once

#include <conclave/types.hpp>

#include <array>
#include <cstdint>

namespace conclave::replica {

/// The event that the next change of the members waits for.
enum class awaited : std::uint8_t { nothing, leader, file, connection, catch_up };

/// Has the order of the enumerators.
inline constexpr std::array<bytes_view, 5> awaited_names{
    "nothing", "leader", "file", "connection", "catch_up"};

/// Has its default values without `declaredMembers`.
struct declared_status {
    std::size_t voter_count = 0;   ///< in the own file
    std::size_t surplus_count = 0; ///< servers that may still vote, although the file denies it
    awaited awaits{};
    bytes obstacle;     ///< the part of `sentence` after "waiting for"
    bytes sentence;     ///< "declared 3, voters 5: waiting for ..."
    bytes own_obstacle; ///< why this server lacks its declared place; empty if it has that place

    [[nodiscard]] bool is_set() const { return !sentence.empty(); }
};

} // namespace conclave::replica
