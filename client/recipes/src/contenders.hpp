/// Who is before whom, told from the names of nodes. Pure.
#pragma once

#include <conclave/recipes/layout.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::recipes::detail {

/// How a contender names its own node. It waits for the nodes of all recipes, whatever their names.
struct contest_rules {
    layout names = layout::curator;
    std::string_view marker; ///< one of `lock_names`
};

[[nodiscard]] contest_rules lock_rules(layout names);
[[nodiscard]] contest_rules read_rules(layout names);
[[nodiscard]] contest_rules write_rules(layout names);
[[nodiscard]] contest_rules latch_rules();

/// Returns a node's name without its number. `uuid` is a version 4 UUID.
[[nodiscard]] std::string name_prefix(const contest_rules& rules, std::string_view uuid);

/// The names that end with a sequence number, in their order.
[[nodiscard]] std::vector<std::string> in_order(const std::vector<std::string>& children);

/// Where one acquisition stands.
struct standing {
    std::string name;
    std::optional<std::string> predecessor; ///< the last one that must go before it is our turn
    std::vector<std::string> strays;        ///< later nodes of the same acquisition
    std::optional<std::string> rival;       ///< the first later one that does not wait for us

    friend bool operator==(const standing&, const standing&) = default;
};

/// @return nothing if there is no node that begins with `prefix`
[[nodiscard]] std::optional<standing>
find_standing(const std::vector<std::string>& children, std::string_view prefix);

} // namespace conclave::recipes::detail
