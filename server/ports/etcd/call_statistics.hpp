/// How often etcd clients call each method, and how the calls end.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/messages/method.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace conclave::etcd {

inline constexpr std::size_t grpc_code_count = 17;

/// The calls of one method, over gRPC or the JSON gateway.
struct call_counts {
    kv::method what{};
    std::int64_t started = 0;
    std::array<std::int64_t, grpc_code_count> ended{}; ///< by `kv::grpc_code`
};

/// Any thread.
class call_statistics {
public:
    void on_begin(kv::method what) { add(of(what).started); }

    void on_end(kv::method what, kv::grpc_code how) {
        add(of(what).ended.at(static_cast<std::size_t>(how)));
    }

    /// The methods that were called.
    [[nodiscard]] std::vector<call_counts> read() const;

private:
    using counter = std::atomic<std::int64_t>;

    struct counters {
        counter started{0};
        std::array<counter, grpc_code_count> ended{};
    };

    static constexpr std::size_t method_count = kv::method_numbers;

    static void add(counter& to) { to.fetch_add(1, std::memory_order_relaxed); }

    [[nodiscard]] counters& of(kv::method what) {
        return methods_.at(static_cast<std::size_t>(what));
    }

    std::array<counters, method_count> methods_{};
};

/// A call in the statistics. If it goes without an end, its client has cancelled it.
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
        }
    }

private:
    call_statistics* in_;
    kv::method what_;
};

} // namespace conclave::etcd
