/// Lets a program print the message of a failed assertion itself.
#pragma once

#include <string_view>

namespace conclave {

using assertion_sink = void (*)(std::string_view line);

/// The sink gets the message, with its newline, instead of stderr. The process aborts when the
/// sink returns. Thread-safe.
void set_assertion_sink(assertion_sink sink) noexcept;

} // namespace conclave
