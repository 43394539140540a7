/// Reads of etcd clients between their arrival and their answer.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/state/reading.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::etcd {

/// A read waits for a barrier, so that it sees every write that was acknowledged before it, then
/// for its turn. A small one is answered at once; of large ones a few are carried out at a time, in
/// parts, because each needs memory for its answer. For the same reason a read is parked while its
/// connection has too many unsent answers.
///
/// Invariant: a read is in one of these places.
/// Owner: the service; core thread only.
class key_reads {
public:
    /// See `key_settings::unsent_answers_max`.
    explicit key_reads(std::size_t unsent_size_max) : unsent_size_max_(unsent_size_max) {}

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

    [[nodiscard]] bool has_work() const {
        return !running_.empty() || !ready_.empty() || !resumed_.empty();
    }

    /// The answer to that call counts no longer against its connection.
    void on_sent(kv::call_id of);

    /// The client has given up.
    void forget(kv::call_id which);

    void take_output(std::vector<kv::call_output>& into);

    /// Bytes of requests that wait. Parked ones do not count: one client must not stop the others.
    [[nodiscard]] std::size_t waiting_size() const { return waiting_size_; }

private:
    /// Large reads at a time.
    static constexpr std::size_t running_max = 4;

    /// Bytes of answers from which on no read begins before `take_output`. The network can limit
    /// the unsent answers of all connections only once it has them.
    static constexpr std::size_t untaken_size_max = std::size_t{16} << 20U;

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

    /// The large answers of a connection that are not sent, and the reads that wait for them.
    struct backlog {
        std::map<std::uint32_t, std::size_t> sizes; ///< by stream
        std::size_t size = 0;
        std::map<std::uint32_t, waiting_read> parked; ///< by stream
    };

    void answer(kv::call_id to, kv::reading& finished);

    [[nodiscard]] bool can_begin(std::size_t steps) const {
        return steps > 0 && running_.size() < running_max && untaken_size_ < untaken_size_max;
    }

    [[nodiscard]] bool try_park(const kv::call& what);
    [[nodiscard]] waiting_read take_parked();
    void await_turn(const kv::call& what);
    void review(std::uint32_t connection);

    std::size_t unsent_size_max_;
    std::map<std::uint32_t, backlog> backlogs_; ///< by connection; none is empty
    std::set<std::uint32_t> resumed_;           ///< connections with room and with parked reads
    std::vector<waiting_read> unasked_;
    std::map<std::uint64_t, std::vector<waiting_read>> asked_; ///< by the token of their barrier
    std::deque<waiting_read> ready_;
    std::deque<running_read> running_;
    std::vector<kv::call_output> answers_;
    std::size_t untaken_size_ = 0; ///< of `answers_`
    std::size_t waiting_size_ = 0;
};

} // namespace conclave::etcd
