/// Where log lines go: to standard error, one line per event.
#pragma once

#include "conclave/log_line.hpp"

namespace conclave {

/// From now on lines of at least this level are printed. Thread-safe output; call once, from
/// `main`.
void print_log_lines(log_level lowest);

/// Writes a formatted line, with its priority if the journal reads it. Thread-safe. A log that
/// fails stops no server.
void write_log_line(int descriptor, log_level level, std::string_view line);

} // namespace conclave
