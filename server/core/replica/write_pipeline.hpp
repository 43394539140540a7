/// The writes that this server has accepted and not applied yet.
#pragma once

#include "server/core/entries/transaction.hpp"
#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/replica/latency_histogram.hpp"
#include "server/core/replica/peer_message.hpp"
#include "server/core/zookeeper/service/audit.hpp"
#include "server/core/zookeeper/sessions/connection.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "conclave/function_ref.hpp"
#include "conclave/types.hpp"

namespace conclave::replica {

/// A write of a client of this server, or one that this server proposes itself while it leads.
struct own_write {
    std::uint64_t sequence{};
    connection_id from; ///< none: proposed by the server itself, or of an etcd client
    kv::call_id call;   ///< of an etcd client that waits for the outcome; all zero: none
    time_point arrived{};
    time_point submitted{};
    time_point logged{}; ///< when it was durable here; 0: not yet, or another server leads
    latency_histogram::duration decoding{};
    latency_histogram::duration preparing{};
    zxid at; ///< once it is proposed here
    std::size_t size{};
    transaction what;               ///< if it was prepared here
    std::vector<opcode> operations; ///< of a multi that was prepared here
    std::vector<audit_event> audited;
    bool is_resumption = false; ///< the empty write of a resumed session; no client has sent it
    bool is_prepared = false;
    epoch sent_in;              ///< the epoch whose leader has received it
    bool may_be_logged = false; ///< it was sent to a leader, perhaps an earlier one
    forwarded_request request;  ///< to ask the next leader again
};

/// Own writes in the order in which they were asked for, which is the order in which they are
/// applied. Keeping the transaction of a write that was prepared here spares decoding it again.
///
/// Invariant: the writes that no leader of this epoch has yet are the newest ones. Sequence numbers
/// ascend without end, also across leaders, so that a leader recognises a write that comes again.
/// Owner: the replica; core thread only.
class write_pipeline {
public:
    /// The next number for a write, or for a barrier, which shares the numbers.
    [[nodiscard]] std::uint64_t draw_sequence() { return next_sequence_++; }

    /// Adds an empty write that no leader has yet, to be filled in. Valid until the next call that
    /// is not const.
    own_write& add();

    /// The write that was added last. Precondition: there is one.
    [[nodiscard]] own_write& newest() { return writes_.back(); }

    /// The write takes that many bytes now.
    void resize(own_write& which, std::size_t size);

    // ---- on the way to the leader ----

    [[nodiscard]] bool has_unsent() const { return unsent_count_ > 0; }

    /// The oldest write that no leader has. Precondition: there is one.
    [[nodiscard]] own_write& next_unsent() { return writes_[writes_.size() - unsent_count_]; }

    void mark_sent() { --unsent_count_; }

    /// The writes that fit in the next message to the leader of `in`; they count as sent.
    /// Precondition: there is an unsent one.
    [[nodiscard]] forward_message take_message(epoch in, std::uint64_t boot, std::size_t size_max);

    /// Bytes of writes that a leader has and that are not applied yet.
    [[nodiscard]] std::size_t sent_size() const;

    /// A leader may have lost them, or there is a new one: all writes are unsent again.
    void send_again();

    /// The client of that call has given up. Its write is removed if no leader can have it, so that
    /// it does not take effect long after its client has seen a timeout.
    void abandon(kv::call_id which);

    /// Removes the writes whose outcome no connection waits for.
    void forget_if(function_ref<bool(const own_write&)> is_unawaited);

    // ---- on the way back ----

    /// Notes which of them are durable here: everything up to `durable`.
    void note_durable(zxid durable, time_point now);

    /// Removes the oldest write, which was committed. Precondition: it has that number.
    [[nodiscard]] own_write take_committed(std::uint64_t sequence);

    [[nodiscard]] bool empty() const { return writes_.empty(); }

    [[nodiscard]] std::size_t count() const { return writes_.size(); }

    /// Bytes.
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    std::deque<own_write> writes_;
    std::size_t size_ = 0;
    std::size_t unsent_count_ = 0;
    std::size_t logged_count_ = 0; ///< the oldest ones, which are durable here
    std::uint64_t next_sequence_ = 1;
};

} // namespace conclave::replica
