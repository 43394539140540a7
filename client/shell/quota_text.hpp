/// The text of quota nodes (zookeeper-protocol 7.3).
#pragma once

#include <conclave/types.hpp>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace conclave::shell {

/// What `zookeeper_limits` and `zookeeper_stats` say; -1 is no limit.
struct quota_figures {
    std::int64_t count = -1;
    std::int64_t bytes = -1;
    std::int64_t count_hard_limit = -1;
    std::int64_t byte_hard_limit = -1;

    // The budget, which ZooKeeper does not know.
    std::int64_t read_rate = -1;
    std::int64_t write_rate = -1;
    std::int64_t byte_rate = -1;
    std::int64_t watch_limit = -1;

    friend bool operator==(const quota_figures&, const quota_figures&) = default;
};

/// One limit of a budget.
struct budget_field {
    std::string_view name; ///< in the quota node, and of its option
    std::int64_t quota_figures::*figure;
    std::int64_t least;
    std::string_view label;
    std::string_view json_name;
};

inline constexpr std::array budget_fields{
    budget_field{"readRate", &quota_figures::read_rate, 1, "reads per second", "read_rate"},
    budget_field{"writeRate", &quota_figures::write_rate, 1, "writes per second", "write_rate"},
    budget_field{"byteRate", &quota_figures::byte_rate, 1, "bytes per second", "byte_rate"},
    budget_field{"watchLimit", &quota_figures::watch_limit, 0, "watches", "watch_limit"}};

/// The path whose quota is the budget of a prefix of keys. No node has it.
[[nodiscard]] std::string path_of_key_prefix(std::string_view prefix);

/// Reads "count=5,bytes=-1=;byteHardLimit=-1;countHardLimit=-1". What is absent or unreadable stays
/// -1, as servers take it.
[[nodiscard]] quota_figures parse_quota(std::string_view text);

/// The same, as ZooKeeper writes limits.
[[nodiscard]] std::string limits_text(const quota_figures& figures);

/// "count=2,bytes=3": how use is written.
[[nodiscard]] std::string use_text(const quota_figures& figures);

/// "/zookeeper/quota" + path.
[[nodiscard]] std::string quota_path(std::string_view path);

} // namespace conclave::shell
