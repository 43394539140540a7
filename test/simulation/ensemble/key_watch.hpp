/// A watch of an etcd client, and the events that it must still get.
#pragma once

#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "test/simulation/ensemble/key_book.hpp"

namespace conclave::ensemble {

/// The request of a client for a watch.
struct watch_wish {
    bytes key;
    bytes range_end;
    std::int64_t start = 0; ///< revision; 0: the next one
    std::int64_t id = 0;    ///< 0: the server chooses it
    bool prev_kv = false;
    bool fragment = false;
    bool notifies_progress = false;
    bool puts = true;
    bool deletions = true;
};

[[nodiscard]] bytes encode(const watch_wish& wanted);

/// Compares messages with the history: each event of the range comes once, in order, and a revision
/// as a whole (K4); no message is ahead of an event, and only a compaction ends a watch (K5).
class key_watch {
public:
    key_watch(const key_book& book, watch_wish wanted) : book_(book), wanted_(std::move(wanted)) {}

    /// `revision`: of the header.
    void on_created(std::int64_t revision);

    void on_events(const kv::watch_response& told);

    /// The server has told the client everything up to there.
    void on_progress(std::int64_t revision);

    /// The server has ended the watch, because the history up to there is compacted.
    void on_compaction(std::int64_t compacted) const;

    /// All events of the newest revision, and of those before it, are here.
    [[nodiscard]] bool has_everything();

    /// The client has asked for revisions that do not exist yet.
    [[nodiscard]] bool begins_later() const;

    /// The request on another connection with which no event is missed.
    [[nodiscard]] watch_wish continuation() const;

    [[nodiscard]] const watch_wish& wanted() const { return wanted_; }

private:
    /// Null if the client has every event there is.
    [[nodiscard]] const key_event* next_due();

    [[nodiscard]] bool may_be_removed(const key_event& which) const;
    [[nodiscard]] kv::event shown(const key_event& which, bool has_previous) const;
    void take(const kv::event& told);

    const key_book& book_;
    watch_wish wanted_;
    std::int64_t first_revision_ = 0; ///< may be in the future
    std::int64_t next_revision_ = 0;  ///< everything before it is here
    std::size_t next_event_ = 0;      ///< the first event of the book that was not looked at
};

} // namespace conclave::ensemble
