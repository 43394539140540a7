/// From the operator's configuration to the settings of the deterministic replica, which cannot
/// draw random numbers or read a clock itself.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/core/settings.hpp"
#include "server/daemon/startup/plan.hpp"
#include "server/disk/log/data_directory.hpp"

namespace conclave {

/// A ZooKeeper client needs an identity of one of these schemes; empty if it needs none.
[[nodiscard]] std::vector<bytes> enforced_schemes(const configuration::settings& configured);

/// Derives what each port may show from the settings of all ports.
[[nodiscard]] access::policy make_protections(const configuration::settings& configured);

/// `damage` describes a damaged checkpoint, and is empty for a sound one.
[[nodiscard]] core::settings make_replica_settings(
    const configuration::settings& configured,
    const startup::election_rules& rules,
    const txnlog::unique_id& storage,
    bool has_sasl,
    const std::string& damage
);

[[nodiscard]] bool names_other_voters(const configuration::settings& configured);

} // namespace conclave
