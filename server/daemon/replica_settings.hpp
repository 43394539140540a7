/// From the operator's configuration to the settings of the deterministic replica, which cannot
/// draw random numbers or read a clock itself.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/core/settings.hpp"

namespace conclave {

/// A ZooKeeper client needs an identity of one of these schemes; empty if it needs none.
[[nodiscard]] std::vector<bytes> enforced_schemes(const configuration::settings& configured);

/// `wall_ms` is the time of this start; the session ids of this incarnation count on from it.
[[nodiscard]] core::settings
make_replica_settings(const configuration::settings& configured, std::int64_t wall_ms);

/// Returns the limit of unsaved bytes for a process with that much memory. The heap holds them up
/// to four times: as new rows, as those of the running checkpoint, and in the pages that it writes.
[[nodiscard]] std::size_t backlog_max_within(std::uint64_t memory_size);

} // namespace conclave
