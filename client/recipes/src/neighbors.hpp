/// The children of a lock's path whose names alone do not tell whether they contend.
#pragma once

#include "client/recipes/src/launch.hpp"

#include <conclave/recipes/layout.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace conclave::recipes::detail {

/// The names of a semaphore's nodes. Curator has two children below the path. kazoo keeps the
/// leases directly below the path, and the queue beside it.
inline constexpr std::string_view curator_turns = "locks";
inline constexpr std::string_view curator_leases = "leases";
inline constexpr std::string_view lease_marker = "lease-";
inline constexpr std::string_view kazoo_turns_suffix = "-__lock__";

/// Leaves out the numbered children that are neither ephemeral nor named by a known recipe, such as
/// the path of another lock. They would never leave the queue.
asio::awaitable<outcome<std::vector<std::string>>>
without_bystanders(client::session zk, std::string parent, std::vector<std::string> children);

/// Fails with `error::other_recipe` if a semaphore with this layout has a lease at `parent`.
asio::awaitable<error_code> refuse_leases(
    client::session zk, std::string parent, const std::vector<std::string>& children, layout names
);

} // namespace conclave::recipes::detail
