/// How often etcd clients call each method, how long the calls take, and how they end.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/messages/method.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace conclave::etcd {

inline constexpr std::size_t grpc_code_count = 17;

/// The upper bounds of the buckets for the durations of calls, as in etcd.
inline constexpr auto call_duration_bounds = [] {
    using namespace std::chrono_literals;
    return std::array<std::chrono::microseconds, 11>{
        5ms, 10ms, 25ms, 50ms, 100ms, 250ms, 500ms, 1s, 2500ms, 5s, 10s};
}();

inline constexpr std::size_t duration_bucket_count = call_duration_bounds.size() + 1;

/// The calls of one method, over gRPC or the JSON gateway.
struct call_counts {
    kv::method what{};
    std::int64_t started = 0;
    std::array<std::int64_t, grpc_code_count> ended{};           ///< by `kv::grpc_code`
    std::array<std::int64_t, duration_bucket_count> durations{}; ///< by bucket
    std::chrono::nanoseconds duration_sum{};
};

/// Any thread.
class call_statistics {
public:
    void on_begin(kv::method what) { add(of(what).started); }

    void on_end(kv::method what, kv::grpc_code how) {
        add(of(what).ended.at(static_cast<std::size_t>(how)));
    }

    void on_duration(kv::method what, std::chrono::nanoseconds took);

    /// The methods that were called.
    [[nodiscard]] std::vector<call_counts> read() const;

private:
    using counter = std::atomic<std::int64_t>;

    struct counters {
        counter started{0};
        std::array<counter, grpc_code_count> ended{};
        std::array<counter, duration_bucket_count> durations{};
        counter duration_sum_ns{0};
    };

    static constexpr std::size_t method_count = kv::method_numbers;

    static void add(counter& to) { to.fetch_add(1, std::memory_order_relaxed); }

    [[nodiscard]] counters& of(kv::method what) {
        return methods_.at(static_cast<std::size_t>(what));
    }

    std::array<counters, method_count> methods_{};
};

/// A call in the statistics. If it goes without an end, its client has cancelled it. Calls that may
/// last for any time, such as Watch and Lock, are not timed: they would raise etcd's alert about
/// slow requests.
class counted_call {
public:
    counted_call(call_statistics& in, kv::method what) : in_(&in), what_(what) {
        in.on_begin(what);
    }

    ~counted_call() { end(kv::grpc_code::cancelled); }

    counted_call(const counted_call&) = delete;
    counted_call& operator=(const counted_call&) = delete;

    /// Only the first end counts.
    void end(kv::grpc_code how) {
        if (call_statistics* const in = std::exchange(in_, nullptr)) {
            in->on_end(what_, how);
            if (!kv::is_open_ended(what_)) {
                in->on_duration(what_, std::chrono::steady_clock::now() - begun_);
            }
        }
    }

private:
    call_statistics* in_;
    kv::method what_;
    std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
};

} // namespace conclave::etcd
