/// The flags of etcd 3.4 to 3.7, and their effect here.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace conclave::as_etcd {

/// The syntax of a value, as etcd parses it.
enum class value_kind : std::uint8_t { text, list, toggle, number, duration, urls };

enum class flag_effect : std::uint8_t {
    honoured,
    none,    ///< tuning of etcd's own parts; accepted with a note
    warned,  ///< no effect either, but users could notice that; unless its value is `neutral`
    refused, ///< unless its value is `neutral`
};

struct flag_rule {
    std::string_view name;
    value_kind kind = value_kind::text;
    flag_effect effect = flag_effect::none;
    std::string_view text{}; ///< honoured: its line in --help; else the difference, or the remedy
    std::string_view key{};  ///< the configuration key that takes the value as it is, if any
    std::string_view neutral{}; ///< the value that asks for nothing
};

[[nodiscard]] std::span<const flag_rule> flag_table();

/// Also finds a flag by its earlier name, which began with "experimental-". Null if it is unknown.
[[nodiscard]] const flag_rule* find_flag(std::string_view name);

} // namespace conclave::as_etcd
