/// Reads of etcd clients between their arrival and their answer.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/state/reading.hpp"
#include "server/core/etcd/service/call_turns.hpp"
#include "server/core/etcd/service/cold_reads.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <list>
#include <map>
#include <span>
#include <vector>

namespace conclave::etcd {

/// Bytes of one answer.
struct answer_limits {
    std::size_t usual_size_max = kv::default_answer_size_max;
    std::size_t range_size_max = kv::range_answer_size_max; ///< for one Range at a time
};

/// A read waits for a barrier, so that it sees every write that was acknowledged before it, then
/// for its key if that is on disk, then for the turn of its connection. A short one is answered at
/// once, and long ones in parts.
///
/// Answers need memory. So only a few may grow large at a time, only one of them beyond the usual
/// limit, and no read begins while its connection has too many unsent answers.
///
/// Invariant: a read is in one of these places.
/// Owner: the service; core thread only.
class key_reads {
public:
    /// `keys` and `turns` must outlive this. See `key_settings` for the others.
    key_reads(
        const kv::state& keys,
        call_turns& turns,
        std::size_t steps_at_once,
        std::size_t unsent_size_max,
        answer_limits limits = {}
    )
        : keys_(keys)
        , turns_(turns)
        , steps_at_once_(steps_at_once)
        , unsent_size_max_(unsent_size_max)
        , limits_(limits) {}

    /// The read waits for the next barrier.
    void await_barrier(const kv::call& what);

    /// There are reads for which no barrier was requested.
    [[nodiscard]] bool wants_barrier() const { return !unasked_.empty(); }

    /// They wait for the barrier of that token from now on.
    void assign_barrier(std::uint64_t token);

    /// Every write that was committed before the barrier is carried out.
    /// `as`: the header of the answers.
    void on_barrier(std::uint64_t token, const kv::response_header& as);

    /// Answers the read if it is short and may begin; continues with it in `work` otherwise.
    /// `known_fields`: see `kv::reading::set_lease_context`.
    void begin(const kv::call& what, const kv::response_header& as, bytes_view known_fields = {});

    /// `begin` for a read that needs no barrier, in a large store: the keys of several reads are
    /// prefetched together. `begin_gathered` must follow before the end of the batch.
    void gather(const kv::call& what, const kv::response_header& as);
    void begin_gathered(const kv::response_header& as);

    [[nodiscard]] bool has_gathered() const { return !gathered_.empty(); }

    /// The disk has read some of the rows that reads wait for. They continue in `work`.
    void on_rows_fetched();

    /// Gives the connections their turns.
    void work(const kv::response_header& as, replica::time_point now);

    [[nodiscard]] bool has_work() const;

    /// The answer to that call counts no longer against its connection.
    void on_sent(kv::call_id of);

    /// The client has given up.
    void forget(kv::call_id which);

    void take_output(std::vector<kv::call_output>& into);

    /// Reports the reads that have begun to run since the last time, and have not ended.
    void take_news(std::vector<kv::call_output>& into);

    /// Bytes of the requests that wait for a barrier or for the disk.
    [[nodiscard]] std::size_t waiting_size() const { return waiting_size_; }

    /// Bytes of the requests of a connection that wait for its turn or for the disk.
    [[nodiscard]] std::size_t waiting_size_of(std::uint32_t connection) const;

private:
    static constexpr std::size_t running_max = 256;
    static constexpr std::size_t running_per_connection_max = 4;

    /// Only so many running reads may hold more than `small_size_max` bytes.
    static constexpr std::size_t large_count_max = 4;
    static constexpr std::size_t small_size_max = std::size_t{256} << 10U;

    /// Bytes of answers from which on no read begins before `take_output`. The network can limit
    /// the unsent answers of all connections only once it has them.
    static constexpr std::size_t untaken_size_max = std::size_t{16} << 20U;

    using read_queue = std::map<std::uint32_t, waiting_read>; ///< by stream

    struct running_read {
        kv::call_id from;
        kv::reading what;
        bytes key; ///< its first bytes, for the profile and the budgets
        bool is_large = false;
        bool is_huge = false; ///< it has passed the usual limit
    };

    /// The reads and the answers of one connection.
    struct lane {
        read_queue untried;
        read_queue long_ones; ///< they wait for a place among the running ones
        std::size_t waiting_size = 0;
        std::list<running_read> running;               ///< in the order of their turns
        std::map<std::uint32_t, std::size_t> unsent{}; ///< the sizes of large answers, by stream
        std::size_t unsent_size = 0;
        bool is_listed = false; ///< in `turn_order_`
    };

    /// Begins at most `rows::prefetch_count_max` reads that count in `waiting_size_`, or puts them
    /// aside.
    void begin_group(std::span<waiting_read> reads, const kv::response_header& as);
    [[nodiscard]] rows::key_marks begin_warm(
        std::span<const waiting_read> reads, rows::requester by, const kv::response_header& as
    );
    [[nodiscard]] bool may_await_disk(const waiting_read& which) const;
    void try_read(
        const kv::call& what,
        const kv::response_header& as,
        bytes_view known_fields,
        bool is_prefetched
    );
    void add_waiting(read_queue lane::*to, const kv::call& what, bytes_view known_fields);
    void take_turn(std::uint32_t connection, lane& of, const kv::response_header& as);
    [[nodiscard]] bool continue_one(lane& of);
    [[nodiscard]] bool may_continue(const lane& of, const running_read& which) const;
    [[nodiscard]] bool needs_turn(const lane& of) const;
    void refuse(kv::call_id of, bytes_view key, kv::error why, bytes_view reason);
    void end_running(lane& of, std::list<running_read>::iterator which);
    [[nodiscard]] bool advance(kv::call_id of, kv::reading& read, call_turns::describer describe);

    [[nodiscard]] bool has_room(const lane& in) const {
        return unsent_size_max_ == 0 || in.unsent_size < unsent_size_max_;
    }

    [[nodiscard]] bool may_run_more(const lane& in) const {
        return in.running.size() < running_per_connection_max && running_count_ < running_max;
    }

    void review(std::uint32_t connection);

    const kv::state& keys_;
    call_turns& turns_;
    std::size_t steps_at_once_;
    std::size_t unsent_size_max_;
    answer_limits limits_;

    std::vector<waiting_read> gathered_;
    std::vector<waiting_read> unasked_;
    std::map<std::uint64_t, std::vector<waiting_read>> asked_; ///< by the token of their barrier
    cold_reads cold_;
    std::size_t waiting_size_ = 0;

    std::map<std::uint32_t, lane> lanes_;   ///< by connection; none is empty, unless it is listed
    std::vector<std::uint32_t> turn_order_; ///< of the connections that may have work
    std::size_t running_count_ = 0;
    std::size_t large_count_ = 0;
    bool has_huge_ = false;
    std::vector<kv::call_id> unreported_; ///< of the running reads

    std::vector<kv::call_output> answers_;
    std::size_t untaken_size_ = 0; ///< of `answers_`
};

} // namespace conclave::etcd
