/// Counts the work and the heap of the core. The same input gives the same counts on any machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

namespace conclave::search {

/// A unit of work is a basic block, or 16 bytes that a library copies, compares or hashes.
struct meter {
    bool is_on = false;
    std::uint64_t work = 0;
    std::size_t heap = 0; ///< bytes that were allocated while it was on, and are not freed
    std::size_t heap_peak = 0;

    /// `on_runaway` is called beyond either, and must not return.
    std::uint64_t work_max = UINT64_MAX;
    std::size_t heap_max = SIZE_MAX;
    void (*on_runaway)() = nullptr;
};

extern meter counted;

/// Switches the meter for its own lifetime.
class [[nodiscard]] metering {
public:
    explicit metering(bool is_on = true) : was_on_(std::exchange(counted.is_on, is_on)) {}

    metering(const metering&) = delete;
    metering& operator=(const metering&) = delete;

    ~metering() { counted.is_on = was_on_; }

private:
    bool was_on_;
};

} // namespace conclave::search
