/// The exceptions that are contained during a test.
#pragma once

#include "server/core/replica/containment.hpp"

#include <atomic>

namespace conclave::test {

/// Counts them while it lives. One at a time. Thread-safe.
class containment_capture {
public:
    containment_capture() {
        reported_count = 0;
        set_containment_sink([](std::string_view /*activity*/, std::string_view /*reason*/) {
            ++reported_count;
        });
    }

    ~containment_capture() { set_containment_sink(nullptr); }

    containment_capture(const containment_capture&) = delete;
    containment_capture& operator=(const containment_capture&) = delete;

    [[nodiscard]] static int count() { return reported_count; }

private:
    static inline std::atomic<int> reported_count{0};
};

} // namespace conclave::test
