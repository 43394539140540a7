/// Watch events between the entry that causes them and the outbox of a watcher.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/protocol.hpp>
#include <conclave/types.hpp>

#include <deque>
#include <list>
#include <memory>
#include <set>
#include <vector>

namespace conclave::zookeeper {

/// The events of one entry, stored once for all its watchers.
struct entry_events {
    struct event {
        bytes frame;
        bytes_view acl; ///< of its node; a view of `acls`
        event_type type{};
        std::size_t path_size = 0;

        /// The frame ends with it.
        [[nodiscard]] bytes_view path() const {
            return bytes_view{frame}.substr(frame.size() - path_size);
        }
    };

    std::deque<event> all;
    std::set<bytes, std::less<>> acls;
    std::size_t size = 0; ///< bytes of frames, each with its ACL
};

/// The events that one connection has yet to get. It keeps a bit for each.
///
/// Invariant: the replies that were made before an entry leave before its events, and the later
/// ones after them. So while it is not empty, the outbox of its connection does not leave.
class event_queue {
public:
    /// Returns false to end the turn after this event.
    using writer = function_ref<bool(const entry_events::event& next, bytes& into)>;

    /// The connection is a watcher of that event of the entry that is being applied.
    /// @return true for its first one
    bool mark(std::size_t index);

    /// The entry is whole. Writes its marked events into `outbox`. Precondition: `empty`.
    void write_marked(const entry_events& of, bytes& outbox, writer write);

    /// The entry is whole. Its marked events will follow what `outbox` has now.
    void queue_marked(std::shared_ptr<const entry_events> of, bytes& outbox);

    /// Writes queued events. After the last one, all frames are in `outbox` again.
    void work(bytes& outbox, writer write);

    [[nodiscard]] bool empty() const { return entries_.empty(); }

    /// The frames that may leave while it is not empty.
    [[nodiscard]] bytes& ready() { return ready_; }

    /// Bytes of its own memory, and of the events that it keeps alive.
    [[nodiscard]] std::size_t own_size() const { return own_size_ + marks_.size() * sizeof(marks); }

    [[nodiscard]] std::size_t kept_size() const { return kept_size_; }

private:
    static constexpr std::size_t block_size = 64;

    /// Adjacent blocks of events, which all have the same pattern.
    struct marks {
        std::size_t block = 0;
        std::size_t block_count = 1;
        std::uint64_t pattern = 0;
    };

    struct queued_entry {
        bytes replies; ///< before its events
        std::shared_ptr<const entry_events> events;
        std::vector<marks> marked;
        std::size_t own_size = 0;
    };

    /// How far the marks of an entry are written.
    struct position {
        std::size_t run = 0;
        std::size_t offset = 0; ///< in events, from the beginning of that run
    };

    static bool write_from(
        position& at,
        const std::vector<marks>& marked,
        const entry_events& of,
        bytes& into,
        writer write
    );

    std::vector<marks> marks_;
    std::list<queued_entry> entries_;
    position written_; ///< of the first of them
    bytes ready_;
    std::size_t own_size_ = 0;
    std::size_t kept_size_ = 0;
};

} // namespace conclave::zookeeper
