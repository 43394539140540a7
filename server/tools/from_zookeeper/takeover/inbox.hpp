/// Carries events from the threads that wait for sockets and files to the thread of the follower.
#pragma once

#include "server/tools/from_zookeeper/takeover/census.hpp"
#include "server/tools/from_zookeeper/takeover/control_socket.hpp"
#include "server/tools/from_zookeeper/takeover/switch_proof.hpp"
#include "server/tools/maintenance/octet_source.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <variant>

namespace conclave::takeover {

namespace event {

/// A snapshot is on its way; that can take minutes.
struct receiving {};

/// A snapshot replaces the copy. It is fuzzy until `linked`.
struct snapshot {
    zxid at;
    maintenance::octet_source_pointer content; ///< null if the source keeps none
    bool has_header = false;                   ///< a file has one, the stream of a leader has none
    census counted;
    std::map<std::int64_t, std::int32_t> sessions; ///< with their timeouts in ms
};

struct committed {
    bytes transaction;
};

/// All transactions so far are delivered, and new ones follow as they are committed.
struct linked {
    server_id leader;
    epoch of_leader;
};

struct members {
    server_list list;
};

struct pinged {
    zxid last_proposed;
};

/// Everything that was committed before `requested_at` is delivered.
struct echoed {
    instant requested_at;
};

/// The link has ended, or an attempt to make one has failed. The source tries again.
struct unlinked {
    std::string reason;
    bool is_closed_by_leader = false;
};

/// The source has ended.
struct failed {
    std::string reason;
};

struct member_seen {
    server_id id;
    member_state state{};
};

/// A quorum of the other new servers has switched already.
struct left_behind {};

} // namespace event

struct timed_event {
    std::variant<
        event::receiving,
        event::snapshot,
        event::committed,
        event::linked,
        event::members,
        event::pinged,
        event::echoed,
        event::unlinked,
        event::failed,
        event::member_seen,
        event::left_behind,
        finish_request>
        what;
    instant at = std::chrono::steady_clock::now();
};

/// A queue for any number of senders and one receiver.
///
/// The leader keeps in its heap whatever an observer has not read, so the thread that reads from it
/// must never wait for the disk. The mutex is held only to add or remove one element.
class inbox {
public:
    void post(timed_event next);

    /// Returns nothing after the timeout.
    [[nodiscard]] std::optional<timed_event> take(std::chrono::milliseconds timeout);

    void clear();

    /// The memory of the waiting events. Senders keep it below `backlog_size_max`.
    [[nodiscard]] std::size_t size() const;

private:
    mutable std::mutex mutex_;
    std::condition_variable filled_;
    std::deque<timed_event> events_;
    std::size_t size_ = 0;
};

} // namespace conclave::takeover
