/// The settings of the service for etcd clients.
#pragma once

#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/watch/watch_streams.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <vector>

namespace conclave::etcd {

/// The newest release of etcd whose calls are all served. Clients refuse a server by this number,
/// or choose features by it.
inline constexpr bytes_view default_version = "3.7.5";

/// Returns the size of the store as clients and metrics show it. etcd's file is never empty, so its
/// tools divide by this number.
[[nodiscard]] constexpr std::int64_t shown_size(std::int64_t stored_size) {
    constexpr std::int64_t page_size = 4096;
    return std::max(stored_size, page_size);
}

struct key_settings {
    bytes member_name;                        ///< empty: "server.N"
    std::vector<bytes> client_urls;           ///< where clients reach this server; empty: nowhere
    bytes peer_scheme = "http";               ///< of the peer URLs that follow from server lines
    bytes announced_version{default_version}; ///< MAJOR.MINOR.PATCH
    std::int64_t quota = std::int64_t{2} << 30U; ///< bytes of the keys with their history
    /// Returns the bytes of the tenant's znodes, if they count against `quota` too.
    std::function<std::int64_t()> other_size{};
    bool quota_always_counts_history = false;          ///< also in a store of release 0.2.0
    std::size_t request_size_max = kv::write_size_max; ///< bytes
    std::size_t txn_operation_count_max = kv::operation_count_max; ///< on each branch
    /// Old revisions are removed when they are older than this; 0: never.
    std::chrono::milliseconds compaction_period{0};
    std::int64_t compaction_revision_count = 0; ///< or when there are more than this; 0: never
    /// A lease that is not renewed for so long keeps its remaining time across elections.
    std::chrono::seconds lease_checkpoint_interval{30};
    kv::watch_settings watches;
    bool reconfig_enabled = false; ///< etcd clients may change the members
    std::chrono::milliseconds token_time_to_live{300'000};
    /// Authentication is enabled before the first call, and cannot be disabled.
    bool requires_login = false;
    bool lists_members_without_login = false;
    /// Any client may make these calls, as in the etcd that this member has replaced.
    std::vector<kv::method> unchecked_calls{};
    /// Bytes of memory for calls of Lock and Election from which on no more may wait.
    std::size_t lock_size_max = std::size_t{128} << 20U;
    /// Bytes of large answers that a connection has not reported as sent, from which on its reads
    /// wait (`kv::large_answer_size`). 0: no limit, for hosts that report nothing.
    std::size_t unsent_answers_max = 0;
    /// Bytes of one connection's calls that wait for a barrier or its turn, from which on it begins
    /// no more.
    std::size_t waiting_size_per_connection_max = std::size_t{4} << 20U;
    /// Bytes of all calls that wait for a budget. One connection may have a quarter of them.
    std::size_t delayed_size_max = std::size_t{512} << 20U;

    /// Bytes of orders that wait for a long one, from which on no more writes are begun.
    std::size_t unfinished_size_max = std::size_t{16} << 20U;
    /// Steps of work on the keys of etcd clients in one go. One takes about a microsecond, and
    /// other clients wait meanwhile.
    std::size_t steps_at_once = 100;
    /// While clients make calls, old revisions are removed with such a pause after each piece,
    /// which leaves the CPU to the threads that these calls need.
    std::chrono::microseconds sweep_pause{};
};

} // namespace conclave::etcd
