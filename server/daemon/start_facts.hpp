/// Reads the configuration and the data directory into the facts of the startup plan. Nothing is
/// changed or locked, so `--check` and `doctor` can call this beside a running server.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/daemon/startup/plan.hpp"

namespace conclave {

/// Returns the facts for `conclaved`.
[[nodiscard]] startup::facts read_start_facts(const configuration::settings& configured);

/// Reads the facts that both programs have, and that a running process changes before it starts its
/// replica again: the store and the server lines.
void read_store_facts(const configuration::settings& configured, startup::facts& into);

/// Logs the plan and its warnings.
/// @throws std::runtime_error with the reason if the plan is to refuse
void announce_plan(const startup::facts& found);

} // namespace conclave
