/// Numbers about etcd clients. They reveal no key.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/replica/latency_histogram.hpp"

#include <array>
#include <cstdint>

namespace conclave::admin {

/// Counts since the start or the last reset.
struct call_totals {
    struct of_method {
        std::int64_t count = 0;
        std::int64_t size = 0; ///< bytes of requests
        std::int64_t failed_count = 0;
    };

    std::array<of_method, kv::method_numbers> methods{};
    // Without calls that may last for any time, such as Watch and Lock.
    replica::latency_histogram reads;
    replica::latency_histogram writes;
    std::int64_t slow_count = 0;
    std::int64_t denied_count = 0; ///< for a wrong password, or without the permission
};

struct key_facts {
    bool has_port = false;
    bool is_authentication_enabled = false;
    std::int64_t key_count = 0;
    std::int64_t size = 0;        ///< bytes of keys and values
    std::int64_t stored_size = 0; ///< the same with their history
    std::int64_t quota = 0;
    std::int64_t quota_used = 0; ///< the bytes that count against the quota
    std::int64_t revision = 0;
    std::int64_t compacted = 0;
    std::int64_t lease_count = 0;
    std::int64_t expired_lease_count = 0;
    std::int64_t watcher_count = 0;
    std::int64_t behind_watcher_count = 0;
    std::int64_t lock_waiter_count = 0;
    call_totals calls;
};

} // namespace conclave::admin
