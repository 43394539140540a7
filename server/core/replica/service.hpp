/// The interface by which the replica drives the service of a client protocol.
#pragma once

#include "server/core/replica/write_pipeline.hpp"
#include "server/core/rows/digest.hpp"
#include "server/core/zab/entry.hpp"

#include <cstdint>
#include <deque>
#include <optional>

namespace conclave::replica {

/// A write at the leader, before it is an entry.
struct write_request {
    zab::origin from;
    const forwarded_request& request;
    bytes_view body;          ///< in place of `request.body`, which may be empty
    own_write* own = nullptr; ///< null: another server has forwarded it
};

/// A write whose preparation takes several batches.
struct unfinished_write {
    service* by{};
    zab::origin from;
    forwarded_request request;
    epoch in;
};

/// The entries whose work a service has begun or queued, and not finished.
struct unfinished_entries {
    /// The first that counts as applied.
    std::optional<zxid> oldest{};
    std::size_t size = 0;            ///< bytes of memory
    bool is_stalled_by_disk = false; ///< for seconds, by a disk that reads next to nothing
    bool is_full = false;            ///< it takes no further requests from any client
    bool can_be_saved = true; ///< a restart would finish them from a checkpoint of this state
};

/// The digest of the whole state at one place of the history, while it is collected.
struct partial_digest {
    rows::digest sum{};
    std::vector<const service*> missing{}; ///< these have unfinished entries up to that place
};

/// The reason why all writes in flight are sent to the leader again.
enum class new_contact {
    epoch,       ///< this server serves in a new epoch
    same_leader, ///< it serves again under the same leader
    link,        ///< the link to the leader was broken, and messages may be lost
};

/// A service owns its clients and its share of the replicated state. It makes the entries for the
/// writes of its clients, and applies them. It reaches the replica through `host`.
///
/// The replica calls the services in the order in which they were attached. Core thread only.
class service {
public:
    virtual ~service() = default;

    // ---- from a write to an entry, at the leader ----

    [[nodiscard]] virtual bool takes(const forwarded_request& request) const = 0;

    [[nodiscard]] virtual bool changes_members(const forwarded_request& request) const = 0;

    /// False while the decision about the write depends on an entry that is not applied here. All
    /// later writes wait too. `request` may lack its body.
    [[nodiscard]] virtual bool can_decide(const forwarded_request& /*request*/) const {
        return true;
    }

    /// Validates the write, and calls `host::propose` or `host::propose_members` once for it.
    /// @return false if `turn_schedule::preparing_steps` did not suffice. The next call is for the
    /// same write, unless this server's epoch as the leader ends.
    [[nodiscard]] virtual bool prepare(const write_request& asked) = 0;

    /// Proposes what no client asks for. Called with each tick at which `host::may_propose` holds.
    virtual void propose_due() = 0;

    // ---- committed entries ----

    [[nodiscard]] virtual bool takes(const zab::entry& committed) const = 0;

    /// The first `count` of these entries, of any service, are applied next: their rows can be
    /// prefetched. `count` is at most `rows::prefetch_count_max`. While the log is replayed, a
    /// later record may still remove them.
    virtual void
    expect(const std::deque<zab::shared_entry>& /*committed*/, std::size_t /*count*/) const {}

    /// Does the work of the next entry before that counts as applied, within
    /// `turn_schedule::applying_steps`.
    /// @return false if it must be called again; nothing is prepared until then
    [[nodiscard]] virtual bool advance(const zab::entry& /*committed*/, own_write* /*own*/) {
        return true;
    }

    /// `own`: the write of this server that the entry answers; null if there is none.
    virtual void apply(const zab::entry& committed, own_write* own) = 0;

    /// The entry is the first one after a restore, and begins that epoch.
    virtual void on_restored(epoch /*first*/) {}

    /// The entry has put other members in force; `text` lists them.
    virtual void show_members(const zab::entry& /*committed*/, bytes_view /*text*/) {}

    /// The change of the members that this write has asked for is in force.
    virtual void on_members_changed(own_write& own) = 0;

    /// An entry of any kind was applied. Not called while the log is replayed.
    virtual void on_applied() = 0;

    /// `is_confirmed` is false only with `barrier_request::wants_first_result`.
    virtual void on_barrier(std::uint64_t token, std::uint64_t subject, bool is_confirmed) = 0;

    /// A quorum has confirmed the barrier, but entries before it are not applied yet.
    virtual void on_barrier_confirmed(std::uint64_t /*token*/, std::uint64_t /*subject*/) {}

    // ---- its state ----

    /// Equal on all servers that applied the same entries, if none is unfinished.
    [[nodiscard]] virtual rows::digest digest() const = 0;

    virtual void add_digest(partial_digest& to) {
        if (unfinished().oldest) {
            to.missing.push_back(this);
        } else {
            to.sum += digest();
        }
    }

    /// False if the state has no trace of a client.
    [[nodiscard]] virtual bool has_client_data() const = 0;

    /// Writes what it keeps outside of the rows into them: a checkpoint begins.
    virtual void save() = 0;

    virtual void on_checkpoint(bool /*succeeded*/) {}

    /// Fields for a line of the log, each after a space.
    [[nodiscard]] virtual bytes describe() const { return {}; }

    // ---- long work ----

    [[nodiscard]] virtual unfinished_entries unfinished() const = 0;

    [[nodiscard]] virtual bool has_work() const { return false; }

    virtual void work() {}

    /// True if something waits for the replica: for a later entry of any service, or for room.
    /// Otherwise the service has nothing to do before its next input or deadline.
    [[nodiscard]] virtual bool is_waiting() const { return false; }

    /// The disk has read some of the rows that a prefetch has found missing.
    virtual void on_rows_fetched() {}

    // ---- the ensemble ----

    /// The log is replayed, and the replica looks for a leader.
    virtual void on_start() {}

    /// @return false if the frame is none of its messages
    [[nodiscard]] virtual bool on_message(server_id from, bytes_view frame) = 0;

    /// The next leader decides about the proposals in flight.
    virtual void on_leadership_ended() {}

    /// The time to forget the writes that the leader must not get.
    virtual void before_resending(new_contact why) = 0;

    /// The time to ask the leader again. New writes follow those that were in flight.
    virtual void after_resending(new_contact why) = 0;

    // ---- inputs and batches of them ----

    /// Called at the end of each input, before and after the replica has followed a change of its
    /// role and has sent the writes that wait.
    virtual void before_sending() {}

    virtual void after_sending() {}

    /// Requests the barriers that the inputs of a batch share. @return false if there were none
    [[nodiscard]] virtual bool submit_gathered() { return false; }

    /// The outputs are about to be taken.
    virtual void end_batch() = 0;

    virtual void on_tick() = 0;

    /// When `on_tick` or `propose_due` has something to do; `latest` if that is earlier.
    [[nodiscard]] virtual time_point next_deadline(time_point latest) const = 0;
};

} // namespace conclave::replica
