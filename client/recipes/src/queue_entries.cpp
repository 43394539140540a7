#include "client/recipes/src/queue_entries.hpp"

#include <conclave/jute.hpp>

#include <fmt/format.h>

namespace conclave::recipes::detail {

namespace {

constexpr int kazoo_priority_default = 100;
constexpr int kazoo_priority_max = 999;
constexpr std::string_view curator_name = "queue-";

// Curator: a version, then for each item a mark, its size and its octets, then a mark of the end.
constexpr std::uint32_t curator_version = 0x00010001;
constexpr char item_mark = 1;
constexpr char end_mark = 2;

std::optional<std::vector<bytes>> parse_curator(bytes_view data) {
    jute::reader in{data};
    std::uint32_t version = 0;
    char mark = 0;
    in(version, mark);
    std::vector<bytes> items;
    while (version == curator_version && mark == item_mark) {
        in(items.emplace_back(), mark);
    }
    const bool is_whole = in.ok() && mark == end_mark && !items.empty();
    return is_whole ? std::optional{std::move(items)} : std::nullopt;
}

std::optional<std::string> kazoo_prefix(int priority) {
    if (priority < 0 || priority > kazoo_priority_max) {
        return std::nullopt;
    }
    return fmt::format("entry-{:03d}-", priority);
}

/// Sorted as texts, negative numbers come first.
std::string curator_prefix(int priority) {
    const char sign = priority < 0 ? '0' : '1';
    return fmt::format("{}{}{:08X}", curator_name, sign, static_cast<std::uint32_t>(priority));
}

} // namespace

std::optional<std::string> entry_prefix(layout names, std::optional<int> priority) {
    if (names == layout::kazoo) {
        return kazoo_prefix(priority.value_or(kazoo_priority_default));
    }
    return priority ? curator_prefix(*priority) : std::string{curator_name};
}

bool is_entry(layout names, std::string_view name) {
    return names == layout::kazoo || name.starts_with(curator_name);
}

bytes format_entry(layout names, bytes_view item) {
    if (names == layout::kazoo) {
        return bytes{item};
    }
    bytes data;
    jute::writer{data}(curator_version, item_mark, item, end_mark);
    return data;
}

std::optional<std::vector<bytes>> parse_entry(layout names, bytes data) {
    if (names == layout::kazoo) {
        std::vector<bytes> items;
        items.push_back(std::move(data));
        return items;
    }
    return parse_curator(data);
}

} // namespace conclave::recipes::detail
