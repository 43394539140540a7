/// Speaks the protocol of ZooKeeper 3.5 to 3.9 between an observer and its leader
/// (docs/formats/takeover.md). It owns no socket, file or clock.
#pragma once

#include "server/tools/maintenance/archive_reader.hpp"

#include <conclave/types.hpp>

#include <deque>
#include <optional>
#include <string>

namespace conclave::takeover {

/// The most memory that transactions may take while they wait, in each of two places: until they
/// are known to be committed, and until they are applied.
inline constexpr std::size_t backlog_size_max = std::size_t{512} << 20;

/// How far a copy has followed the old ensemble.
struct copy_position {
    zxid last;      ///< the newest transaction, or the zxid of a snapshot
    epoch followed; ///< of the newest leader

    static void fields(auto& archive, auto& record) { archive(record.last, record.followed); }

    /// A leader has lacked `last`. It may have reached that zxid with other transactions since,
    /// because an ensemble that is set up again repeats its epochs.
    bool was_ahead = false;
};

/// Holds what a leader has sent to bring an observer up to date. All of it is committed.
struct catch_up {
    epoch of_leader;
    std::string members;             ///< as in /zookeeper/config
    std::optional<zxid> snapshot_at; ///< set if a snapshot replaces the copy
    std::deque<bytes> transactions;  ///< as in a log of ZooKeeper, without checksums
};

/// Receives what the leader sends. Port: the learner implements it, and so do tests.
class learner_port {
public:
    virtual ~learner_port() = default;

    virtual void send(bytes_view packet) = 0;
    /// Must read the body of a snapshot from `in`. The snapshot is valid only after `on_caught_up`.
    virtual void read_snapshot(maintenance::archive_reader& in) = 0;
    virtual void on_caught_up(catch_up received) = 0;
    virtual void on_committed(bytes transaction) = 0;
    virtual void on_reconfigured(bytes_view members) = 0;
    virtual void on_ping(zxid last_proposed) = 0;
    virtual void on_echo() = 0;
};

enum class learner_end {
    not_greeted,  ///< the input failed before the first packet
    input_failed, ///< the reader says why
    older_epoch,  ///< the leader has been deposed, or belongs to another history
    truncated,    ///< the leader lacks transactions that the copy has
    /// The leader that has sent the newest transactions of the copy says that it lacks them. It
    /// informs observers before it applies a transaction, so that may pass.
    behind,
    needs_snapshot, ///< the leader offers to continue a copy that `was_ahead`
};

/// Follows a leader until the input fails. Asks for a snapshot if there is no copy to continue.
[[nodiscard]] learner_end follow_leader(
    maintenance::archive_reader& in,
    learner_port& port,
    std::int64_t observer_id,
    std::optional<copy_position> copy
);

/// Returns a packet that the leader answers even without a quorum, through the queue of its
/// transactions. The answer therefore proves that everything committed before has arrived. It may
/// be sent after `on_caught_up`.
[[nodiscard]] bytes echo_request();

} // namespace conclave::takeover
