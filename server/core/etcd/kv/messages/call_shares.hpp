/// Finds the call that must end when a budget of all etcd clients is used up.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace conclave::kv {

/// Counts what each call and each connection holds of one budget. A full budget that only refused
/// new calls would let one client keep out all others.
///
/// Calls that the server makes itself, with connection 0, are not counted and never yield.
class call_shares {
public:
    /// Sets the size that the call holds; 0 when it has ended.
    void set(call_id which, std::size_t size);

    /// Returns the newest call of the connection that holds most. Its share must be more than twice
    /// the sum of `size` and the share of the newcomer's connection. Connections with similar
    /// shares therefore do not end each other's calls.
    [[nodiscard]] std::optional<call_id> yielding_to(call_id newcomer, std::size_t size) const;

private:
    std::map<call_id, std::size_t> calls_;             ///< no zero in it
    std::map<std::uint32_t, std::size_t> connections_; ///< no zero in it
    std::set<std::pair<std::size_t, std::uint32_t>> by_size_;
};

} // namespace conclave::kv
