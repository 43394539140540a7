/// What a leader knows of a server that follows it. Private to this folder.
#pragma once

#include "server/core/zab/link_window.hpp"
#include "server/core/zab/message.hpp"

#include <chrono>
#include <deque>

namespace conclave::zab {

using time_point = std::chrono::nanoseconds; ///< since an arbitrary start, monotonic

/// How entries reach the follower.
enum class feeding : std::uint8_t {
    streaming, ///< from memory, as they come
    reading,   ///< older ones are being read from the log
    snapshot,  ///< the log does not reach back far enough
};

/// A snapshot on its way to a follower.
struct outgoing_snapshot {
    base_state of;
    time_point moved{};     ///< when the follower last stored a piece
    bool is_reading = true; ///< it is being opened, or its next part is being read
    bool is_read = false;
    std::uint64_t sent = 0;
    std::uint64_t stored = 0;
    std::optional<bytes> part; ///< that is read, and not sent to its end
    std::size_t part_sent = 0;
};

struct progress {
    server_id id;
    attachment number;
    follower_state state; ///< as it told when it attached
    feeding mode = feeding::streaming;
    position sent;          ///< end of what was sent; the chain is zero if it is not at hand
    bool is_probed = false; ///< something was sent since it attached
    zxid matched;           ///< acknowledged in this epoch
    zxid applied;
    zxid told_committed;
    round beat;         ///< newest round that it answered
    time_point moved{}; ///< when it last got on

    std::chrono::nanoseconds acknowledge_time{}; ///< of its last batch, which includes its disk
    std::chrono::nanoseconds round_trip{};       ///< of its last heartbeat
    int missed_transfer_count = 0;               ///< since the leader became impaired

    struct batch {
        zxid last;
        std::size_t size;
        link_window::mark place;
    };

    std::deque<batch> in_flight;
    std::size_t in_flight_size = 0;
    link_window link;
    std::deque<shared_entry> read_entries; ///< from the log, and not sent yet
    bool is_reading = false;               ///< a read of the log is under way

    std::optional<outgoing_snapshot> snapshot; ///< in any mode if the follower is a witness
    bool had_snapshot = false;
};

} // namespace conclave::zab
