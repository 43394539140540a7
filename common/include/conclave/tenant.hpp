/// The names and limits of tenants, as the server, its configuration and the shell know them.
#pragma once

#include <conclave/types.hpp>

#include <array>
#include <cstdint>
#include <optional>

namespace conclave {

/// Numbers are never reused, so nothing that is in flight can reach a later tenant of the same
/// name. 0 is the tenant `default`.
using tenant_id = strong_integer<struct tenant_id_tag, std::uint32_t>;

/// The tenant of every connection that selects no other one.
inline constexpr bytes_view default_tenant = "default";

/// A certificate selects its tenant by an organizational unit (OU) that begins like this.
inline constexpr bytes_view tenant_unit_prefix = "conclave-tenant:";

/// Returns a sentence if no tenant other than `default` can have that name; otherwise nothing.
[[nodiscard]] std::optional<bytes> objection_to_tenant_name(bytes_view name);

/// The numbers are stored in the log and in the checkpoint.
enum class tenant_limit : std::uint8_t {
    size,
    write_rate,
    read_rate,
    byte_rate,
    connections,
    watches,
    session_timeout_min,
    session_timeout_max,
    auto_compaction,
};

struct tenant_limit_facts {
    enum class unit { count, size, time };

    tenant_limit which{};
    bytes_view field;  ///< in the admin API
    bytes_view option; ///< of the shell, without its dashes
    unit counts{};     ///< sizes are bytes, and times are milliseconds
    std::int64_t lowest{};
    std::int64_t highest{};
    std::optional<std::int64_t> usual{}; ///< nothing: no limit, or the setting of the server
};

/// One row for each limit, in the order of their numbers.
inline constexpr std::array tenant_limit_list = [] {
    using enum tenant_limit;
    using unit = tenant_limit_facts::unit;
    constexpr std::int64_t many = 1'000'000'000;
    constexpr std::int64_t huge = std::int64_t{1} << 50U;
    constexpr std::int64_t day = 24 * 3'600'000;
    // clang-format off
    return std::array<tenant_limit_facts, 9>{{
        {size,                "bytes",                  "bytes",               unit::size,  1024, huge, std::int64_t{2} << 30U},
        {write_rate,          "write_rate",             "write-rate",          unit::count, 1,    many},
        {read_rate,           "read_rate",              "read-rate",           unit::count, 1,    many},
        {byte_rate,           "byte_rate",              "byte-rate",           unit::size,  1,    huge},
        {connections,         "connections",            "connections",         unit::count, 1,    many, 10'000},
        {watches,             "watches",                "watches",             unit::count, 0,    many, 1'000'000},
        {session_timeout_min, "min_session_timeout_ms", "min-session-timeout", unit::time,  100,  day},
        {session_timeout_max, "max_session_timeout_ms", "max-session-timeout", unit::time,  100,  day},
        {auto_compaction,     "auto_compaction_ms",     "auto-compaction",     unit::time,  0,    3650 * day},
    }};
    // clang-format on
}();

} // namespace conclave
