#include "server/core/replica/containment.hpp"

#include <atomic>

namespace conclave {

namespace {

std::atomic<containment_sink> current_containment_sink{nullptr};

} // namespace

void set_containment_sink(containment_sink sink) noexcept {
    current_containment_sink.store(sink, std::memory_order_release);
}

void report_contained(std::string_view activity, const std::exception& problem) {
    if (const containment_sink sink = current_containment_sink.load(std::memory_order_acquire)) {
        sink(activity, problem.what());
    }
}

} // namespace conclave
