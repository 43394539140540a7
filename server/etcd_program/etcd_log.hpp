/// Writes the log in the form and to the places that etcd's flags ask for.
#pragma once

#include "server/etcd_program/given_flags.hpp"

namespace conclave::as_etcd {

/// Sets the sink of all log lines. To be called once, before any thread starts.
/// @throws start_failure
void start_log(const given_flags& flags);

/// Writes the reason why the program ends, whatever the level, and also to the standard error.
void log_last_line(std::string_view reason);

} // namespace conclave::as_etcd
