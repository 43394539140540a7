/// From the operator's configuration to the settings of the deterministic replica, which cannot
/// draw random numbers or read a clock itself.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/core/settings.hpp"

namespace conclave {

/// Running members dial a server within this time of its start, also those that it does not list.
inline constexpr std::chrono::milliseconds time_to_be_dialed{1500};

/// A ZooKeeper client needs an identity of one of these schemes; empty if it needs none.
[[nodiscard]] std::vector<bytes> enforced_schemes(const configuration::settings& configured);

/// `wall_ms` is the time of this start; the session ids of this incarnation count on from it.
[[nodiscard]] core::settings
make_replica_settings(const configuration::settings& configured, std::int64_t wall_ms);

} // namespace conclave
