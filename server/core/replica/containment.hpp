/// Confines an exception to the request or connection that has caused it.
#pragma once

#include "server/core/rows/corrupt_state.hpp"

#include <exception>
#include <string_view>
#include <utility>

namespace conclave {

/// Receives each contained exception, on any thread. `activity` is what the server was doing.
using containment_sink = void (*)(std::string_view activity, std::string_view reason);

/// Sets the receiver (null: none). The server logs at a limited rate; a fuzz target fails.
void set_containment_sink(containment_sink sink) noexcept;

void report_contained(std::string_view activity, const std::exception& problem);

/// Runs `step`. If it throws, reports that and returns false: the caller must then end the request
/// or the connection. `rows::corrupt_state` passes, because no request can be served after it.
///
/// `step` must not give any input to the replica. Each input may apply the log, and a server whose
/// state is half changed must stop.
template <class Step>
[[nodiscard]] bool contain(std::string_view activity, Step&& step) {
    try {
        std::forward<Step>(step)();
        return true;
    } catch (const rows::corrupt_state&) {
        throw;
    } catch (const std::exception& problem) {
        report_contained(activity, problem);
        return false;
    }
}

/// The reason that the server gives for a request or connection that `contain` has ended.
inline constexpr std::string_view internal_error_text =
    "internal error of the server; its log has the cause";

} // namespace conclave
