#include "test/fuzz/ports/input_check.hpp"

#include "server/core/replica/containment.hpp"

#include <conclave/assert.hpp>

#include <fmt/format.h>

#include <atomic>
#include <cstdlib>
#include <sanitizer/allocator_interface.h>
#include <sys/resource.h>

namespace conclave::fuzz {

namespace {

// The limits are for unoptimized code with sanitizers, in which the most expensive linear input
// takes about 20 microseconds for each byte.
constexpr std::chrono::microseconds time_base{1'000'000};
constexpr std::chrono::microseconds time_per_byte{40};
constexpr std::int64_t memory_base = std::int64_t{4} << 20U;
constexpr std::int64_t memory_per_byte = 500;

std::atomic<std::int64_t> allocated_size{0};
std::atomic<std::int64_t> allocated_size_peak{0};

void on_allocation(const volatile void* /*where*/, std::size_t size) {
    const std::int64_t now = allocated_size += static_cast<std::int64_t>(size);
    if (now > allocated_size_peak) {
        allocated_size_peak = now;
    }
}

void on_release(const volatile void* where) {
    if (__sanitizer_get_ownership(where) != 0) {
        allocated_size -= static_cast<std::int64_t>(__sanitizer_get_allocated_size(where));
    }
}

/// Of all threads, without the kernel. Other programs on the machine do not add to it.
std::chrono::microseconds cpu_time() {
    rusage used{};
    ::getrusage(RUSAGE_SELF, &used);
    return std::chrono::seconds{used.ru_utime.tv_sec} +
           std::chrono::microseconds{used.ru_utime.tv_usec};
}

[[noreturn]] void fail(const std::string& why) {
    fmt::print(stderr, "the input fails: {}\n", why);
    std::abort();
}

} // namespace

input_check::input_check() : time_at_start_(cpu_time()), memory_at_start_(allocated_size) {
    static const int hook_count =
        __sanitizer_install_malloc_and_free_hooks(&on_allocation, &on_release);
    CONCLAVE_ASSERT(hook_count != 0);
    allocated_size_peak = memory_at_start_;
    set_containment_sink([](std::string_view activity, std::string_view reason) {
        fail(fmt::format("an exception while {}: {}", activity, reason));
    });
}

void input_check::check_cost(std::size_t size) const {
    const auto count = static_cast<std::int64_t>(size);
    const std::chrono::microseconds time = cpu_time() - time_at_start_;
    if (time > time_base + time_per_byte * count) {
        fail(fmt::format("{} ms of CPU time for {} bytes", time.count() / 1000, size));
    }
    const std::int64_t memory = allocated_size_peak - memory_at_start_;
    if (memory > memory_base + memory_per_byte * count) {
        fail(fmt::format("{} bytes of memory for {} bytes", memory, size));
    }
}

} // namespace conclave::fuzz
