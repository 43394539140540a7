/// One input for the server: a state, its watchers, and an action of clients.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <random>
#include <string>
#include <string_view>

namespace conclave::search {

enum class action : std::size_t {
    set_data,
    set_acl,
    create,
    remove,
    get_data,
    get_acl,
    get_children,
    count_children,
    get_ephemerals,
    multi_set,
    multi_create,
    multi_create_siblings,
    multi_remove,
    multi_check,
    multi_read,
    multi_list,
    set_watches,
    exists,
    count_quota,
    close_session,
    expire_sessions,
    // The actions of etcd clients follow.
    put,
    range,
    range_stream,
    delete_range,
    txn_puts,
    txn_ranges,
    txn_compares,
    txn_deletes,
    compact,
    hash,
    lease_revoke,
    lease_time_to_live,
    lease_leases,
    lease_keep_alive,
    lock,
    observe,
    watch_progress,
    expire_leases,
};

inline constexpr std::array action_names = std::to_array<std::string_view>(
    {"set_data",
     "set_acl",
     "create",
     "remove",
     "get_data",
     "get_acl",
     "get_children",
     "count_children",
     "get_ephemerals",
     "multi_set",
     "multi_create",
     "multi_create_siblings",
     "multi_remove",
     "multi_check",
     "multi_read",
     "multi_list",
     "set_watches",
     "exists",
     "count_quota",
     "close_session",
     "expire_sessions",
     "put",
     "range",
     "range_stream",
     "delete_range",
     "txn_puts",
     "txn_ranges",
     "txn_compares",
     "txn_deletes",
     "compact",
     "hash",
     "lease_revoke",
     "lease_time_to_live",
     "lease_leases",
     "lease_keep_alive",
     "lock",
     "observe",
     "watch_progress",
     "expire_leases"}
);
static_assert(action_names.size() == static_cast<std::size_t>(action::expire_leases) + 1);

/// The circumstances of the action.
enum class trouble : std::size_t { none, stalled_log, no_leader, no_reading, crash, budget };

/// Sizes begin at 1. A play lowers a count whose items would be too large together.
struct scenario {
    std::size_t action_number = 0;
    std::size_t trouble_number = 0;

    std::size_t item_count = 1; ///< znodes or keys
    std::size_t name_size = 1;
    std::size_t value_size = 1;
    std::size_t depth = 1;       ///< of the znodes; for keys, their versions
    std::size_t right_count = 1; ///< entries of each ACL; for keys, the leases
    std::size_t item_kind = 0;

    std::size_t watcher_count = 1;  ///< connections, or streams
    std::size_t watch_count = 1;    ///< of each
    std::size_t identity_count = 1; ///< of each connection of a ZooKeeper client
    std::size_t watch_kind = 0;

    std::size_t client_count = 1;
    std::size_t request_count = 1;   ///< that each sends at once
    std::size_t operation_count = 1; ///< in each
    std::size_t request_kind = 0;

    [[nodiscard]] action what() const { return static_cast<action>(action_number); }

    [[nodiscard]] trouble meanwhile() const { return static_cast<trouble>(trouble_number); }

    [[nodiscard]] bool is_of_keys() const { return what() >= action::put; }
};

/// Such as "put item_count=100". It leaves out the fields that have their defaults.
[[nodiscard]] std::string to_text(const scenario& which);
[[nodiscard]] std::optional<scenario> parse_scenario(std::string_view text);

[[nodiscard]] scenario draw_scenario(std::mt19937_64& random);

/// Changes a few fields, mostly upwards.
[[nodiscard]] scenario vary(scenario from, std::mt19937_64& random);

} // namespace conclave::search
