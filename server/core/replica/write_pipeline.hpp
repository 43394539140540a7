/// The writes that this server has accepted and not applied yet.
#pragma once

#include "server/core/replica/instant.hpp"
#include "server/core/replica/peer_message.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "conclave/function_ref.hpp"
#include "conclave/types.hpp"

namespace conclave::replica {

class service;

/// A service derives from this to keep facts of its own with a write.
struct write_notes {
    virtual ~write_notes() = default;
};

/// A write of a client of this server, or one that this server proposes itself while it leads.
struct own_write {
    service* owner = nullptr;
    std::uint64_t client = 0; ///< the owner's number for the client that waits; 0: none waits
    std::unique_ptr<write_notes> notes;
    forwarded_request request; ///< to ask the next leader again

    // The replica fills in the rest.
    time_point submitted{};
    time_point logged{}; ///< when it was durable here; 0: not yet, or another server leads
    std::chrono::microseconds preparing{};
    zxid at; ///< once it is proposed here
    std::size_t size{};
    bool is_prepared = false;   ///< its entry is the one that its owner has proposed here
    bool may_be_logged = false; ///< it was sent to a leader, perhaps an earlier one
    bool is_abandoned = false;  ///< it only awaits `write_pipeline::erase_abandoned`
};

/// Own writes in the order in which they were asked for, which is the order in which they are
/// applied.
///
/// Invariant: the writes that no leader of this epoch has yet are the newest ones. Sequence numbers
/// ascend without end, also across leaders, so that a leader recognises a write that comes again.
/// Owner: the replica; core thread only.
class write_pipeline {
public:
    /// The next number for a write, or for a barrier, which shares the numbers.
    [[nodiscard]] std::uint64_t draw_sequence() { return next_sequence_++; }

    /// Gives the write its number and adds it; no leader has it yet. Valid until the next call that
    /// is not const.
    own_write& add(own_write&& next);

    /// The write takes that many bytes now.
    void resize(own_write& which, std::size_t size);

    // ---- on the way to the leader ----

    [[nodiscard]] bool has_unsent() const { return unsent_count_ > 0; }

    /// The oldest write that no leader has. Precondition: there is one.
    [[nodiscard]] own_write& next_unsent() { return writes_[writes_.size() - unsent_count_]; }

    void mark_sent() { --unsent_count_; }

    /// The newest write that a leader has. Precondition: there is one.
    [[nodiscard]] own_write& last_sent() { return writes_[writes_.size() - unsent_count_ - 1]; }

    /// The writes that fit in the next message to the leader of `in`; they count as sent.
    /// Precondition: there is an unsent one.
    [[nodiscard]] forward_message take_message(epoch in, std::uint64_t boot, std::size_t size_max);

    /// Bytes of writes that a leader has and that are not applied yet.
    [[nodiscard]] std::size_t sent_size() const;

    [[nodiscard]] std::size_t largest_size() const;

    /// A leader may have lost them, or there is a new one: all writes are unsent again.
    void send_again();

    /// The client of that write has given up. Its write is removed if no leader can have it, so
    /// that it does not take effect long after its client has seen a timeout.
    void abandon(std::uint64_t sequence);

    /// Must precede the sending of writes that have waited.
    void erase_abandoned();

    /// Removes the writes whose outcome no client waits for.
    void forget_if(function_ref<bool(const own_write&)> is_unawaited);

    // ---- on the way back ----

    /// Notes which of them are durable here: everything up to `durable`.
    void note_durable(zxid durable, time_point now);

    /// Precondition: there is one.
    [[nodiscard]] own_write& oldest() { return writes_.front(); }

    /// Removes the oldest write, which was committed. Precondition: it has that number.
    [[nodiscard]] own_write take_committed(std::uint64_t sequence);

    [[nodiscard]] bool empty() const { return writes_.empty(); }

    /// False only if no write of that service is left.
    [[nodiscard]] bool may_have_write_of(const service& owner) const {
        const auto newest = newest_of_.find(&owner);
        return !empty() && newest != newest_of_.end() &&
               newest->second >= writes_.front().request.sequence;
    }

    [[nodiscard]] std::size_t count() const { return writes_.size() - abandoned_count_; }

    /// Bytes.
    [[nodiscard]] std::size_t size() const { return size_; }

    /// The bytes of one tenant's writes, with a fixed amount for each.
    [[nodiscard]] std::size_t load_of(tenant_id tenant) const;

private:
    static constexpr std::size_t load_per_write = 2048;

    void change_load(const own_write& of, std::size_t before, std::size_t now);

    std::deque<own_write> writes_;
    std::map<const service*, std::uint64_t> newest_of_; ///< sequence numbers
    std::map<tenant_id, std::size_t> loads_;            ///< without `default`, and without zeros
    std::size_t tenants_load_ = 0;                      ///< their sum
    std::size_t size_ = 0;
    std::size_t unsent_count_ = 0;
    std::size_t abandoned_count_ = 0; ///< among the unsent ones
    std::size_t logged_count_ = 0;    ///< the oldest ones, which are durable here
    std::uint64_t next_sequence_ = 1;
};

} // namespace conclave::replica
