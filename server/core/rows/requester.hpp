/// Names the client for which rows are read from disk, so that clients share the disk (decision 4).
#pragma once

#include <cstdint>
#include <utility>

namespace conclave::rows {

enum class requester : std::uint64_t {
    server, ///< for work that all clients may wait for, such as a committed write
    compaction,
    nobody, ///< a prefetch only tells which rows are on disk, and causes no report
};

[[nodiscard]] constexpr requester zookeeper_requester(std::uint64_t connection) {
    return requester{2 * connection + 4};
}

[[nodiscard]] constexpr requester etcd_requester(std::uint64_t connection) {
    return requester{2 * connection + 3};
}

/// Replaces the current requester for its own lifetime.
class [[nodiscard]] requester_scope {
public:
    requester_scope(requester& current, requester next)
        : current_(current), outer_(std::exchange(current, next)) {}

    requester_scope(const requester_scope&) = delete;
    requester_scope& operator=(const requester_scope&) = delete;

    ~requester_scope() { current_ = outer_; }

private:
    requester& current_;
    requester outer_;
};

} // namespace conclave::rows
