/// Reads of etcd clients between their arrival and their answer.
#pragma once

#include "server/kv/call.hpp"
#include "server/kv/reading.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::replica {

/// A read waits for a barrier, so that it sees every write that was acknowledged before it, then
/// for its turn. A small one is answered at once; of large ones a few are carried out at a time, in
/// parts, because each needs memory for its answer.
///
/// Invariant: a read is in one of these places.
/// Owner: the replica; core thread only.
class key_reads {
public:
    /// The read waits for the next barrier.
    void await_barrier(const kv::call& what);

    /// There are reads for which no barrier was requested.
    [[nodiscard]] bool wants_barrier() const { return !unasked_.empty(); }

    /// They wait for the barrier of that token from now on.
    void assign_barrier(std::uint64_t token);

    /// Every write that was committed before the barrier is carried out.
    void on_barrier(std::uint64_t token);

    /// Answers the read if that takes no more than `steps`; continues with it in `work` otherwise.
    /// `as`: the header of the answer.
    void begin(
        const kv::state& keys,
        const kv::call& what,
        const kv::response_header& as,
        std::size_t& steps
    );

    /// Begins reads whose turn has come, and continues with those under way.
    void work(const kv::state& keys, const kv::response_header& as, std::size_t& steps);

    [[nodiscard]] bool has_work() const { return !running_.empty() || !ready_.empty(); }

    /// The client has given up.
    void forget(kv::call_id which);

    void take_output(std::vector<kv::call_output>& into);

    /// Bytes of requests that wait.
    [[nodiscard]] std::size_t waiting_size() const { return waiting_size_; }

private:
    /// Large reads at a time.
    static constexpr std::size_t running_max = 4;

    struct waiting_read {
        kv::call_id from;
        kv::method what{};
        bytes request;
        bytes user;
    };

    struct running_read {
        kv::call_id from;
        kv::reading what;
    };

    [[nodiscard]] bool advance(kv::call_id of, kv::reading& read, std::size_t& steps);
    void answer(kv::call_id to, kv::reading& finished);

    std::vector<waiting_read> unasked_;
    std::map<std::uint64_t, std::vector<waiting_read>> asked_; ///< by the token of their barrier
    std::deque<waiting_read> ready_;
    std::deque<running_read> running_;
    std::vector<kv::call_output> answers_;
    std::size_t waiting_size_ = 0;
};

} // namespace conclave::replica
