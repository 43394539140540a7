/// Decides whether further work fits into memory and onto the disk (docs/architecture.md).
#pragma once

#include "server/core/replica/disk_room.hpp"
#include "server/core/replica/forwarded_writes.hpp"
#include "server/core/replica/settings.hpp"
#include "server/core/replica/write_pipeline.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <optional>

namespace conclave::replica {

/// Each kind has one row in the table of admission.cpp.
enum class work : std::uint8_t {
    bulk_write,      ///< a large write, or one of a client that has others in flight
    small_write,     ///< of a client that sends one at a time; also a new session
    first_write,     ///< the same, while no other client of its service has one in flight
    queued_write,    ///< it was read from its client earlier
    forwarded_write, ///< of another server
    expiry,          ///< of sessions and leases, which busy clients must not postpone forever
    growth,          ///< the content of a write that adds data
    cleanup,         ///< the content of any other write
    long_work,       ///< a step of an entry that can change millions of rows
    short_work,      ///< a step of an entry that takes only a few turns
    next_entry,      ///< applying a committed entry
    rest_of_entry,   ///< continuing to apply one
};

enum class verdict : std::uint8_t {
    accept,
    wait,
    refuse,
    redirect, ///< this disk has no room for it, but those of a quorum have
};

/// The resources for which work can wait.
enum class resource : std::uint8_t {
    pipeline,         ///< the memory of this server's writes in flight
    disk,             ///< the space of the log and of the next checkpoint
    backlog,          ///< the memory of changes that no checkpoint holds
    ensemble_backlog, ///< the same at the other members that a commit needs
};

/// The room that the other members have; see `member_conditions`.
struct ensemble_room {
    bool is_quorum_full = false; ///< a commit needs a member with a full disk
    double backlog = 0;          ///< as a share of its limit
};

/// Reads the writes in flight and the unsaved changes, and changes neither.
/// Owner: the `write_path`; core thread only.
class admission {
public:
    /// The share of the limits for memory at which even small writes wait.
    static constexpr double reserve_end = 1.25;

    /// All must outlive this.
    admission(
        const flow_limits& flow,
        const write_pipeline& own,
        const forwarded_writes& forwarded,
        const rows::write_buffer& unsaved
    )
        : flow_(flow), writes_(own), forwarded_(forwarded), rows_(unsaved) {}

    /// `size`: the bytes of the request, for `growth` and `cleanup`.
    [[nodiscard]] verdict admit(work kind, std::size_t size = 0) const;

    [[nodiscard]] bool accepts(work kind, std::size_t size = 0) const {
        return admit(kind, size) == verdict::accept;
    }

    /// Returns the first resource that such work must wait for.
    [[nodiscard]] std::optional<resource> obstacle(work kind) const;

    /// The unsaved changes as a share of their limit.
    [[nodiscard]] double backlog() const;

    /// The largest share of a limit for memory that is in use.
    [[nodiscard]] double pressure() const;

    [[nodiscard]] disk_load unsaved_rows() const {
        return {rows_.active_row_count(), rows_.active_size()};
    }

    [[nodiscard]] bool may_have_write_of(const service& owner) const {
        return writes_.may_have_write_of(owner);
    }

    /// See `write_pipeline::load_of`.
    [[nodiscard]] std::size_t load_of(tenant_id tenant) const { return writes_.load_of(tenant); }

    disk_room disk;
    ensemble_room ensemble;

private:
    [[nodiscard]] bool is_full() const { return disk.is_full() || ensemble.is_quorum_full; }

    [[nodiscard]] disk_load writes_in_flight() const;

    const flow_limits& flow_;
    const write_pipeline& writes_;
    const forwarded_writes& forwarded_;
    const rows::write_buffer& rows_;
};

} // namespace conclave::replica
