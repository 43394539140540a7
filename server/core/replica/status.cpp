/// Status of the replica for operators.
#include "server/core/replica/replica.hpp"

#include <algorithm>

namespace conclave::replica {

bytes_view name(zab::role role) {
    switch (role) {
    case zab::role::looking:
        return "looking";
    case zab::role::candidate:
        return "candidate";
    case zab::role::leading_syncing:
        return "leading, not yet serving";
    case zab::role::leading:
        return "leading";
    case zab::role::following_syncing:
        return "following, not yet serving";
    case zab::role::following:
        return "following";
    case zab::role::stopped:
        break;
    }
    return "stopped";
}

ensemble_status replica::current_ensemble_status() const {
    ensemble_status told;
    told.self = shared_.configured.self;
    told.available = current_availability();
    if (shared_.core == nullptr) {
        return told;
    }
    told.leader = shared_.core->leader();
    told.role = shared_.core->current_role();
    if (is_witness() && told.role == zab::role::leading) { // operators take these two for serving
        told.role = zab::role::leading_syncing;
    } else if (is_witness() && told.role == zab::role::following) {
        told.role = zab::role::following_syncing;
    }
    told.current_epoch = shared_.core->current_epoch();
    told.promised_epoch = shared_.core->promised().to;
    told.last_logged = shared_.core->last().at;
    told.committed = shared_.core->committed();
    told.is_alone = is_alone();
    told.is_voter = shared_.core->members().is_voter(shared_.configured.self);
    const zab::member* const seat = members_in_force().find(self());
    told.awaits_vote = !is_alone() && seat != nullptr && seat->is_voter &&
                       seat->storage != shared_.configured.storage;
    told.is_joint = shared_.core->members().is_joint;
    told.has_older_leader =
        port_.version_of(told.leader).value_or(peer_version_max) < peer_version_of_operators;
    told.membership_version = shared_.core->members().version();
    told.quarantine = shared_.core->quarantine();
    told.second_ensemble = second_ensemble_.worst(shared_.now.monotonic).sentence;
    told.yields = second_ensemble_.worst(shared_.now.monotonic).yields;
    told.began = shared_.history.began();
    told.received_size = shared_.core->received_size();
    if (roles_.leaderless_since()) {
        told.leaderless_ms =
            (shared_.now.monotonic - *roles_.leaderless_since()) / std::chrono::milliseconds{1};
    }
    told.role_ms = (shared_.now.monotonic - roles_.role_since()) / std::chrono::milliseconds{1};
    told.in_flight_count = writes_.own().count();
    told.in_flight_size = writes_.own().size();
    told.forwarded_count = writes_.forwarded_count();
    told.barrier_count = shared_.core->barrier_count();
    told.unsaved_size = shared_.state.active_size();
    told.saving_size = shared_.state.frozen_size();
    told.other_lines = member_changes_.other_lines();
    told.declared = member_changes_.declared();
    told.voters_await = member_changes_.voters_await();
    told.disk_pace = shared_.core->own_pace();
    if (checkpoints_.schedule().is_overdue(shared_.now.monotonic)) {
        told.overdue_checkpoint_ms = checkpoints_.schedule().running_time(shared_.now.monotonic) /
                                     std::chrono::milliseconds{1};
    }
    told.paused_ms = links_.pauses.paused_time() / std::chrono::milliseconds{1};
    told.counted = shared_.core->statistics();
    told.heartbeat_times = shared_.core->heartbeat_times();
    for (const server_id id : shared_.core->members().servers()) {
        const zab::member& known = *shared_.core->members().find(id);
        member_status& added = told.members.emplace_back();
        added = {id, known.is_voter, known.weight, known.group, known.address, {}};
        const auto follower = shared_.core->followers().find(id);
        if (is_leading() && follower != shared_.core->followers().end()) {
            const zab::progress& its = follower->second;
            const time_point waited =
                its.in_flight.empty() ? time_point{}
                                      : shared_.now.monotonic - its.in_flight.front().place.sent_at;
            added.follower = {
                its.matched,
                std::max(its.applied, its.state.applied),
                its.mode,
                (shared_.now.monotonic - its.moved) / std::chrono::milliseconds{1},
                std::max(its.acknowledge_time, waited) / std::chrono::milliseconds{1},
                its.round_trip / std::chrono::milliseconds{1}};
        }
    }
    return told;
}

status replica::own_status(instant now) const {
    status current;
    current.serving = is_serving();
    current.writes_refused = writes_.room().disk.is_full();
    current.input_stall = health_.stall().describe(now.monotonic);
    current.last_applied = last_applied();
    current.uptime_ms = (now.monotonic - started_.monotonic) / std::chrono::milliseconds{1};
    return current;
}

const checkpoint_point& replica::newest_checkpoint() const {
    return checkpoints_.schedule().newest();
}

void replica::note_stretch(std::chrono::microseconds took) {
    shared_.counted.stretch_time.add(took);
    shared_.profile.add_stretch(took, shared_.now.monotonic);
}

zab::election_view replica::election() const {
    return shared_.core == nullptr ? zab::election_view{} : shared_.core->election();
}

load_report replica::recent_load(instant now) const {
    return shared_.profile.report(now.monotonic);
}

const std::deque<digest_point>& replica::digest_log() const {
    return digests_.points();
}

} // namespace conclave::replica
