/// The mode of a node: persistent, ephemeral, container or TTL.
#pragma once

#include <conclave/client/node.hpp>
#include <conclave/extensions.hpp>

#include <optional>
#include <string_view>

namespace conclave::shell {

struct node_mode {
    enum class kind : std::uint8_t { persistent, ephemeral, container, ttl };

    kind what = kind::persistent;
    std::chrono::milliseconds ttl{0}; ///< of `ttl` nodes

    friend bool operator==(const node_mode&, const node_mode&) = default;
};

/// `ephemeral` or `persistent`: a `Stat` does not tell which of the others are containers or have a
/// time to live.
[[nodiscard]] node_mode mode_of(const client::node_stat& stat);

/// "persistent" and so on.
[[nodiscard]] std::string_view name(node_mode::kind kind);
[[nodiscard]] std::optional<node_mode::kind> parse_mode(std::string_view name);

[[nodiscard]] node_mode mode_of(const lifetime& life);
[[nodiscard]] lifetime lifetime_of(const node_mode& mode);

} // namespace conclave::shell
