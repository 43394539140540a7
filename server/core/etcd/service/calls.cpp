/// The replica as the host of etcd clients' calls.
#include "server/core/replica/replica.hpp"

#include <utility>

namespace conclave::replica {

// ---- inputs ----

void replica::on_calls(std::span<const kv::call> calls, instant now) {
    now_ = now;
    for (const kv::call& each : calls) {
        ++counters_.calls[static_cast<std::size_t>(each.what)];
        calls_.begin(each, now.monotonic);
    }
    pump();
}

void replica::on_call_message(kv::call_id from, bytes_view message, instant now) {
    now_ = now;
    calls_.receive(from, message, now.monotonic);
}

void replica::on_call_sent(kv::call_id of, std::size_t size, instant now) {
    now_ = now;
    calls_.on_sent(of, size, now.monotonic);
}

void replica::on_call_gone(kv::call_id gone, instant now) {
    now_ = now;
    calls_.forget(gone);
    writes_.abandon(gone);
}

std::vector<kv::password_task> replica::take_password_tasks() {
    return calls_.take_password_tasks();
}

void replica::on_password_result(const kv::password_result& done, instant now) {
    now_ = now;
    calls_.on_password_result(done);
    pump();
}

bool replica::wants_calls() const {
    return !has_too_much_in_flight() &&
           state_.keys().unfinished_size() < settings_.limits.unfinished_size_max &&
           calls_.waiting_size() < settings_.limits.uncommitted_size_max;
}

// ---- what calls need ----

ensemble_place replica::place() const {
    return {
        is_leading(),
        is_following(),
        is_alone(),
        core_->leader(),
        core_->current_epoch(),
        !lacks_version(core_->leader(), peer_version_of_keys),
        orders_finished_up_to()};
}

std::uint64_t replica::request_barrier(barrier_use what_for) {
    const std::uint64_t token = writes_.draw_sequence();
    syncs_.add(token, {what_for, {}});
    core_->barrier(token);
    return token;
}

std::optional<secret> replica::ensemble_secret() const {
    return state_.password_key();
}

std::int64_t replica::wall_ms() const {
    return now_.wall_ms;
}

// ---- versions of the protocol between servers ----

std::uint16_t replica::peer_version_needed() const {
    if (state_.keys().access().has_begun()) {
        return peer_version_of_access;
    }
    return state_.keys().is_active() ? peer_version_of_keys : peer_version_min;
}

/// The member has a link of that version, or of a later one.
bool replica::has_version(server_id member, std::uint16_t version) const {
    const auto link = link_versions_.find(member);
    return member == settings_.self || (link != link_versions_.end() && link->second >= version);
}

/// The member runs an earlier version. Not so if it is not connected: writes and questions of
/// clients wait for it then, or for the next leader.
bool replica::lacks_version(server_id member, std::uint16_t version) const {
    return link_versions_.contains(member) && !has_version(member, version);
}

// ---- work in parts ----

/// One small order can change millions of rows, which stay in memory until a checkpoint has them.
bool replica::has_room_for_long_work() const {
    return disk_.cannot_save() || (backlog_size() <= settings_.limits.long_work_backlog_max() &&
                                   !disk_.fills_checkpoint(unsaved_rows()));
}

bool replica::has_work() const {
    const bool has_long_work = !unfinished_orders_.empty() || state_.keys().has_to_sweep();
    return core_ != nullptr && ((has_long_work && has_room_for_long_work()) || calls_.has_work());
}

void replica::on_idle(instant now) {
    now_ = now;
    const bool has_room = has_room_for_long_work();
    if (has_room) {
        continue_orders();
    }
    calls_.work(now.monotonic);
    if (has_room && state_.keys().has_to_sweep()) {
        std::size_t steps = settings_.limits.steps_at_once;
        if (!state_.sweep_keys(steps)) {
            calls_.on_swept();
        }
    }
    pump();
}

} // namespace conclave::replica
