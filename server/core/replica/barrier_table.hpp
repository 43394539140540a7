/// Requests on their way through a barrier (zab 2.7).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::replica {

class service;

/// A barrier asks a quorum whether the leader still leads.
struct barrier_request {
    service* owner = nullptr;  ///< null: see `replica::begin_barrier`
    std::uint64_t subject = 0; ///< for the owner
    /// True: the owner gets the first result, also a negative one. False: the barrier is repeated
    /// until a leader confirms it, and is reached when this server has applied everything that was
    /// committed by then.
    bool wants_first_result = false;
};

/// The barriers that services wait for.
///
/// Invariant: barriers are confirmed in the order of their tokens, at ascending places.
/// Owner: the replica; core thread only.
class barrier_table {
public:
    void add(std::uint64_t token, barrier_request what) { requests_.emplace(token, what); }

    /// Precondition: it was added, and is not taken.
    [[nodiscard]] const barrier_request& at(std::uint64_t token) const {
        return requests_.at(token);
    }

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
