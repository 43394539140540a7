/// Reads a znode's place in the queue of a lock or an election from its name.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace conclave::lock_names {

/// A name is a text that is unique to the acquisition, one of these markers, and a sequence number.
inline constexpr std::string_view curator_lock = "lock-";
inline constexpr std::string_view curator_read = "__READ__";
inline constexpr std::string_view curator_write = "__WRIT__";
inline constexpr std::string_view curator_latch = "latch-";
inline constexpr std::string_view kazoo_lock = "__lock__";
inline constexpr std::string_view kazoo_read = "__rlock__";

/// Conclave's recipes end their unique texts with these digits. An owner can thus tell a contender
/// that waits for all recipes from one that only looks the same.
inline constexpr std::string_view conclave_signature = "c0c1a7e0";

/// Recipes that recognize each other's znodes.
enum class family : std::uint8_t { unknown, mutex, latch, read_write, kazoo };

struct entry {
    std::int32_t number = 0; ///< negative after the counter of the parent has wrapped
    family kind = family::unknown;
    bool shares = false; ///< It is a reader.
    /// Curator or kazoo has created it, and they wait only for znodes of the same family.
    bool is_selective = false;
};

/// Returns nothing if the name does not end with a sequence number.
[[nodiscard]] std::optional<entry> parse(std::string_view name);

/// Returns whether `later` takes the lock without waiting for `earlier`, although they conflict.
[[nodiscard]] bool overtakes(const entry& later, const entry& earlier);

/// Names the recipes of a family for a message, such as "Curator's LeaderLatch".
[[nodiscard]] std::string_view describe(family kind);

} // namespace conclave::lock_names
