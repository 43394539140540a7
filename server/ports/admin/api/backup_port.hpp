/// What the admin endpoint needs in order to give backups; the server behind it implements it.
#pragma once

#include "server/core/replica/ports.hpp"
#include "server/core/server.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

namespace conclave::admin {

/// Octets that are made while they are sent. Used by one thread at a time, any thread, and gone
/// before the server closes its disk.
class backup_source {
public:
    virtual ~backup_source() = default;

    /// Appends the next part, about a mebibyte. Waits for the disk.
    /// @return false at the end; a sentence if what is stored cannot be read
    [[nodiscard]] virtual result<bool, bytes> next(bytes& out) = 0;
};

enum class backup_format {
    conclave,  ///< a snapshot stream (docs/formats/checkpoint.md)
    zookeeper, ///< a snapshot file of ZooKeeper's
    tenant,    ///< the stream of one tenant (docs/formats/tenants.md)
};

struct opened_backup {
    std::shared_ptr<backup_source> source;
    zxid at;
    std::int64_t size_bytes{};        ///< of the checkpoint that it is made of
    std::int64_t omitted_key_count{}; ///< keys of etcd clients, which this format cannot hold
};

/// Committed transactions.
struct log_range {
    zxid behind; ///< they come after this one
    zxid last;
    bool has_keys = false; ///< etcd clients may have written some of them
    bool has_tenants = false;
};

/// What the operator allows of ZooKeeper's commands `snapshot` and `restore`.
struct snapshot_command_policy {
    bool snapshot_enabled = true;
    bool restore_enabled = true;
    std::chrono::milliseconds interval_min{0}; ///< between two snapshots; 0: no limit
};

/// Returns nothing while it waits for a checkpoint: call it again soon. Core thread.
using backup_poll = std::function<std::optional<result<opened_backup, bytes>>(replica::instant)>;

enum class barrier_state {
    waiting,
    reached,   ///< all writes that were acknowledged before are applied here
    no_quorum, ///< this server cannot tell whether there are newer writes
    lagging,   ///< other servers have newer writes, and this one has not caught up in time
};

/// The first call begins a barrier. Call it again soon while it waits. Core thread.
using barrier_poll = std::function<barrier_state(replica::instant)>;

struct backup_port {
    /// Any thread.
    std::function<barrier_poll()> make_barrier;

    /// Asks for a consistent state that holds everything up to `at_least`. Any thread.
    std::function<backup_poll(backup_format, zxid at_least, bytes tenant)> open;

    /// An archive of transactions (docs/formats/backup.md); an error message if the log does not
    /// reach back so far. Waits for the disk; any thread but the core's.
    std::function<result<std::shared_ptr<backup_source>, bytes>(const log_range& which)> open_log;

    /// Notes that a backup is complete. Waits for the disk; any thread but the core's.
    std::function<void()> record_completion = [] {
    };
};

} // namespace conclave::admin
