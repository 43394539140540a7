/// Snapshots between servers (zab 2.6.4, 6.4).
#include "server/core/replica/replica.hpp"

#include <algorithm>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::replica {

// ---- leading ----

/// The newest checkpoint is the snapshot; one that is older than what the follower knows to be
/// committed would take something back, so a newer one is made first.
void replica::open_wanted_snapshots(outputs& into) {
    if (checkpoints_.is_running() || !snapshots_.has_requests()) {
        return;
    }
    const zxid newest = checkpoints_.newest().at;
    if (snapshots_.needs_newer_than(newest) && last_applied() > newest) {
        checkpoints_.request();
        return start_checkpoint_if_due();
    }
    snapshot_transfers::answers answers =
        snapshots_.begin(newest, now_.monotonic, [&](server_id follower, zab::attachment number) {
            return receives_snapshot(follower, number);
        });
    for (const zab::snapshot_request& each : answers.refused) {
        core_->snapshot_failed(each.peer, each.number);
    }
    for (const zab::snapshot_request& each : answers.begun) {
        log(log_level::info, "snapshot begun follower={} zxid=0x{:x}", each.peer.value, newest.value
        );
    }
    std::move(answers.begun.begin(), answers.begun.end(), std::back_inserter(into.snapshots));
}

void replica::end_abandoned_snapshots(outputs& into) {
    const std::vector<server_id> ended = snapshots_.end_abandoned(
        now_.monotonic,
        [&](server_id follower, zab::attachment number) {
            return receives_snapshot(follower, number);
        },
        [&](server_id follower) { return core_->is_caught_up(follower); }
    );
    into.ended_snapshots.insert(into.ended_snapshots.end(), ended.begin(), ended.end());
}

bool replica::receives_snapshot(server_id peer, zab::attachment number) const {
    const auto at = core_->followers().find(peer);
    return at != core_->followers().end() && at->second.number == number &&
           at->second.mode == zab::feeding::snapshot;
}

void replica::on_snapshot_opened(
    server_id peer, zab::attachment number, zab::base_state of, instant now
) {
    now_ = now;
    core_->snapshot_opened(peer, number, std::move(of));
}

void replica::on_snapshot_read(
    server_id peer,
    zab::attachment number,
    std::uint64_t offset,
    bytes content,
    bool is_last,
    instant now
) {
    now_ = now;
    core_->snapshot_read(peer, number, offset, std::move(content), is_last);
}

void replica::on_snapshot_failed(server_id peer, zab::attachment number, instant now) {
    now_ = now;
    core_->snapshot_failed(peer, number);
}

// ---- following ----

void replica::on_snapshot_stored(zab::attachment number, std::uint64_t offset, instant now) {
    now_ = now;
    core_->snapshot_stored(number, offset);
    pump();
}

void replica::on_snapshot_refused(zab::attachment number, instant now) {
    now_ = now;
    core_->snapshot_refused(number);
}

} // namespace conclave::replica
