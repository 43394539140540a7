/// Room for writes, in memory and on the disk. On a disk that fills up, the services refuse the
/// writes that add data, and accept those that an operator needs to make room.
#include "server/core/replica/replica.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <utility>

namespace conclave::replica {

// ---- inputs ----

void replica::refuse_writes(bool refused) {
    disk_.set_full(refused);
    follow_disks();
}

void replica::on_disk_space(const disk_space& measured, instant now) {
    now_ = now;
    disk_.set_space(measured);
    if (!checkpoints_.is_running() &&
        disk_.may_gain_by_checkpoint(last_applied(), limits_.unsaved_rows(), now.monotonic)) {
        checkpoints_.request();
    }
    if (core_ != nullptr) {
        follow_disks(); // the members may have changed
        pump();         // writes of other servers may have waited for room
    }
}

void replica::limit_log_room(std::uint64_t size, std::uint64_t reserve) {
    disk_.set_log_room(size, reserve);
}

void replica::note_disk_of(server_id member, std::optional<bool> is_full) {
    disk_.set_member(member, is_full);
    follow_disks();
}

void replica::follow_disks() {
    const bool is_quorum_full =
        core_ != nullptr && disk_.is_quorum_full(core_->members(), settings_.self);
    if (is_quorum_full && !limits_.refuses_growth() && !disk_.is_full()) {
        log(log_level::error,
            "writes that add data are refused, because too many other servers have a full disk. "
            "Delete data, or free space on those servers");
    }
    limits_.refuse_growth(disk_.is_full() || is_quorum_full);
    limits_.set_room_elsewhere(core_ != nullptr && disk_.is_full() && !is_quorum_full);
    // A checkpoint that hangs matters once the later changes approach their limit.
    const bool has_trouble =
        disk_.is_full() || input_stall_.is_fault_of_own_disk(now_.monotonic) ||
        (checkpoints_.is_overdue(now_.monotonic) && !limits_.has_room_for_long_work());
    // Another leader helps only if the members with room are a quorum.
    const bool should_yield =
        core_ != nullptr && has_trouble && !is_quorum_full && core_->members().voter_count() > 1;
    if (std::exchange(yields_leadership_, should_yield) != should_yield) {
        if (should_yield && !disk_.is_full()) {
            log(log_level::warning,
                "the disk of dataDir stalls: this server leaves leading to the others until it "
                "recovers");
        }
        core_->set_impaired(should_yield || has_resigned_);
        static_cast<void>(should_yield && core_->transfer_leadership({})); // the core tries again
    }
}

// ---- stalls ----

/// Writes in flight also wait while there is no leader, which the health checks report as such.
std::optional<stall_cause> replica::cause_of_stall() const {
    const unfinished_entries work = unfinished();
    if (work.is_stalled_by_disk) {
        return stall_cause::rows_on_disk;
    }
    // A deletion that waits for a slow checkpoint is normal while other requests are taken,
    // but the writes after it would wait forever for one that hangs.
    const bool may_hang = checkpoints_.running_time(now_.monotonic) >= 2 * input_stall::tolerated;
    const bool is_stuck =
        work.oldest && (disk_.has_checkpoint_failed() || work.is_full || may_hang);
    const bool is_full = is_within_entry_ || limits_.is_overloaded();
    if (!limits_.has_room_for_long_work() && (is_stuck || (may_hang && is_full))) {
        return stall_cause::unsaved_changes;
    }
    if (!limits_.is_overloaded()) {
        const bool awaits_log = core_->durable() < core_->last().at;
        return awaits_log ? std::optional{stall_cause::log_write} : std::nullopt;
    }
    // Forwarded writes take room in the log as well, but it is the leader that they wait for.
    const bool awaits_leader = is_following() && !writes_.empty() && !disk_.is_full() &&
                               core_->durable() == core_->last().at && limits_.lacks_log_room();
    if (writes_.size() > settings_.flow.uncommitted_size_max || awaits_leader) {
        return is_serving() ? std::optional{stall_cause::writes_in_flight} : std::nullopt;
    }
    if (limits_.lacks_log_room()) {
        return is_serving() ? std::optional{stall_cause::log_room} : std::nullopt;
    }
    return stall_cause::unsaved_changes;
}

} // namespace conclave::replica
