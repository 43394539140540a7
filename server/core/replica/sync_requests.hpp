/// Requests on their way through a barrier (zab 2.7).
#pragma once

#include "server/core/zookeeper/sessions/connection.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::replica {

/// The purpose of a barrier.
enum class barrier_use {
    sync,            ///< of a ZooKeeper client
    key_reads,       ///< of etcd clients, which share the barrier
    lease_questions, ///< which the leader answers; they share the barrier
};

struct barrier_request {
    barrier_use use{};
    connection_id from; ///< of a `sync`
};

/// A `sync`, and a read of an etcd client, is answered once this server has applied everything that
/// was committed when the leader confirmed the barrier.
///
/// Invariant: barriers are confirmed in the order of their tokens, at ascending places.
/// Owner: the replica; core thread only.
class sync_requests {
public:
    /// `token` names the barrier, and the request among those of its connection.
    void add(std::uint64_t token, barrier_request what) { requests_.emplace(token, what); }

    [[nodiscard]] bool contains(std::uint64_t token) const { return requests_.contains(token); }

    /// The barrier was confirmed at a place that is not applied here yet.
    void confirm(std::uint64_t token, zxid at) { confirmed_[token] = at; }

    /// The oldest request that was confirmed at a place no later than `applied`; nothing if there
    /// is none. It counts as confirmed no longer.
    [[nodiscard]] std::optional<std::uint64_t> take_applied(zxid applied);

    /// Ends the request. @return nothing if there is no such request
    [[nodiscard]] std::optional<barrier_request> take(std::uint64_t token);

    /// Those whose barrier the next leader must repeat, ascending.
    [[nodiscard]] std::vector<std::uint64_t> unconfirmed() const;

private:
    std::unordered_map<std::uint64_t, barrier_request> requests_;
    std::map<std::uint64_t, zxid> confirmed_;
};

} // namespace conclave::replica
