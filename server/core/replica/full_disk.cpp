/// The replica on a disk that fills up. It refuses the writes that add data, and accepts those that
/// an operator needs to make room.
#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/replica/replica.hpp"

#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::replica {

// ---- inputs ----

void replica::refuse_writes(bool refused) {
    disk_.set_full(refused);
    follow_full_disks();
}

void replica::on_disk_space(const disk_space& measured, instant now) {
    now_ = now;
    disk_.set_space(measured);
    if (!checkpoints_.is_running() &&
        disk_.may_gain_by_checkpoint(last_applied(), unsaved_rows(), now.monotonic)) {
        checkpoints_.request();
    }
    if (core_ != nullptr) {
        follow_full_disks(); // the members may have changed
        pump();              // writes of other servers may have waited for room
    }
}

void replica::note_disk_of(server_id member, std::optional<bool> is_full) {
    disk_.set_member(member, is_full);
    follow_full_disks();
}

void replica::follow_full_disks() {
    const bool is_quorum_full =
        core_ != nullptr && disk_.is_quorum_full(core_->members(), settings_.self);
    if (is_quorum_full && !writes_refused_ && !disk_.is_full()) {
        log(log_level::error,
            "writes that add data are refused, because too many other servers have a full disk. "
            "Delete data, or free space on those servers");
    }
    writes_refused_ = disk_.is_full() || is_quorum_full;
    // Another leader helps only if the members with room are a quorum.
    const bool should_yield = core_ != nullptr && disk_.is_full() && !is_quorum_full &&
                              core_->members().voter_count() > 1;
    if (std::exchange(yields_leadership_, should_yield) != should_yield) {
        core_->set_impaired(should_yield || has_resigned_);
        static_cast<void>(should_yield && core_->transfer_leadership({})); // the core tries again
    }
}

/// Such a follower would serve old data without end.
bool replica::is_stuck_on_full_log() const {
    return is_following() && disk_.is_full() && !input_stall_.describe(now_.monotonic).empty();
}

// ---- writes ----

disk_load replica::writes_in_flight() const {
    return {writes_.count() + forwarded_.count(), writes_.size() + forwarded_.size()};
}

disk_load replica::unsaved_rows() const {
    return {rows_.active_row_count(), rows_.active_size()};
}

/// True if the writes in flight may need all the room that the log or the next checkpoint certainly
/// has.
bool replica::lacks_log_room() const {
    return disk_.must_wait(writes_in_flight(), unsaved_rows(), writes_refused_);
}

bool replica::has_room_for(std::size_t write_size) const {
    return disk_.can_take(write_size, writes_in_flight(), writes_refused_);
}

bool replica::refuses_write(opcode type, bytes_view body) const {
    return (writes_refused_ && adds_data(type, body)) || !has_room_for(body.size());
}

/// A compaction keeps the deletions of its own revision, and the next one needs a newer revision.
/// After the last key is deleted, only a put can make one. So one small put is accepted.
bool replica::refuses_order(kv::method what, bytes_view request) const {
    constexpr std::size_t small_put_size_max = 256;
    const kv::state& keys = state_.keys();
    const bool enables_compaction = writes_refused_ && what == kv::method::put &&
                                    request.size() <= small_put_size_max &&
                                    keys.compacted() == keys.revision() && writes_.empty();
    const bool is_growth = writes_refused_ && !enables_compaction &&
                           kv::examine(what, request, settings_.keys.request_size_max).needs_space;
    return is_growth || !has_room_for(request.size());
}

// ---- checkpoints ----

/// Requests the checkpoints that are needed before their time. One that is requested while none
/// runs begins in the same batch.
void replica::request_early_checkpoint() {
    if (quota_.review_exemption(is_leading())) {
        checkpoints_.request();
    }
    if (checkpoints_.is_running()) {
        return;
    }
    if (calls_.wants_checkpoint() && unfinished_orders_.empty() && !state_.keys().has_to_sweep()) {
        calls_.assign_checkpoint();
        unsaved_rows().count == 0 ? calls_.on_checkpoint(true) : checkpoints_.request();
    }
    if (disk_.needs_checkpoint(unsaved_rows())) {
        checkpoints_.request();
    }
}

} // namespace conclave::replica
