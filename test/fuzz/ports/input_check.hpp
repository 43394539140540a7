/// The conditions under which an input fails on every port.
#pragma once

#include <chrono>
#include <cstdint>

namespace conclave::fuzz {

/// Watches the process from its construction on. An exception that the server contains fails at
/// once: it would only end a connection, but it shows input that a parser does not expect.
class input_check {
public:
    input_check();

    /// Fails if the CPU time or the peak of allocated memory is out of proportion to `size`, the
    /// bytes that were sent and received.
    void check_cost(std::size_t size) const;

private:
    std::chrono::microseconds time_at_start_;
    std::int64_t memory_at_start_;
};

} // namespace conclave::fuzz
