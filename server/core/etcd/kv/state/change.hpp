/// Changes of keys, and their places in the history.
#pragma once

#include "server/core/etcd/kv/messages/messages.hpp"

#include <compare>
#include <cstdint>

namespace conclave::kv {

/// The place of a change in the history. A revision has one or more changes.
struct change_place {
    std::int64_t revision{}; ///< 0: there is no such change
    std::uint32_t sub{};     ///< counts the changes of a revision from 0

    [[nodiscard]] bool exists() const { return revision != 0; }

    static void fields(auto& archive, auto& place) { archive(place.revision, place.sub); }

    friend auto operator<=>(const change_place&, const change_place&) = default;
};

/// Bytes of an encoded place.
inline constexpr std::size_t place_size = sizeof(std::int64_t) + sizeof(std::uint32_t);

/// A change of one key.
struct change {
    change_place at;
    event_type type{};
    key_value now;        ///< of a deletion only the key and `mod_revision`
    change_place earlier; ///< the change before it of the same key
};

} // namespace conclave::kv
