/// The replica as one server of an ensemble: messages of the others, changes of role, and requests
/// on their way to the leader (zab 4.5).
#include "server/core/etcd/service/order_request.hpp"
#include "server/core/replica/containment.hpp"
#include "server/core/replica/replica.hpp"

#include <algorithm>
#include <utility>

#include "conclave/assert.hpp"
#include "conclave/log_line.hpp"

namespace conclave::replica {

namespace {

bool is_of_ensemble(const connection& which) {
    return which.phase != connection_phase::awaiting_handshake && !which.is_local;
}

} // namespace

// ---- inputs from peers ----

void replica::on_link_up(server_id peer, instant now, std::uint16_t version) {
    now_ = now;
    link_versions_[peer] = version;
    if (version >= 2) {
        send(peer, configured_members_message{settings_.ensemble});
    }
    core_->advance(now.monotonic, now.wall_ms);
    core_->link_up(peer);
    note_disk_of(peer, false); // until its first report
    if (is_following() && core_->leader() == peer) {
        refuse_orders();
        // Messages may have been lost with the link. The leader recognises what it has received.
        writes_.send_again();
        send_unsent();
        ask_again_about_sessions();
        touch_all_sessions();
        calls_.ask_again();
    }
    pump();
}

void replica::on_link_down(server_id peer, zab::link_loss why, instant now) {
    now_ = now;
    core_->advance(now.monotonic, now.wall_ms);
    link_versions_.erase(peer);
    configured_.forget(peer);
    core_->link_down(peer, why);
    note_disk_of(peer, std::nullopt);
    pump();
}

bool replica::on_peer_frame(server_id from, bytes_view frame, instant now) {
    now_ = now;
    std::optional<peer_message> message;
    if (!contain("decoding a message of a server", [&] { message = decode_peer_message(frame); }) ||
        !message) {
        return false;
    }
    if (auto* core = std::get_if<zab::message>(&*message)) {
        core_->advance(now.monotonic, now.wall_ms);
        core_->receive(from, std::move(*core));
    } else if (auto* forwarded = std::get_if<forward_message>(&*message)) {
        on_forward(from, std::move(*forwarded));
    } else if (const auto* touched = std::get_if<touch_message>(&*message)) {
        on_touched(from, *touched);
    } else if (const auto* asked = std::get_if<revalidate_message>(&*message)) {
        on_revalidate(from, *asked);
    } else if (const auto* answered = std::get_if<revalidate_answer>(&*message)) {
        if (is_leading()) {
            on_declined(from, *answered);
        } else {
            on_revalidated(*answered);
        }
    } else if (const auto* digests = std::get_if<digests_message>(&*message)) {
        on_digests(from, *digests);
    } else if (const auto* divergence = std::get_if<divergence_message>(&*message)) {
        on_divergence(from, *divergence);
    } else if (const auto* disk = std::get_if<disk_message>(&*message)) {
        on_disk_told(from, *disk);
    } else if (auto* report = std::get_if<report_message>(&*message)) {
        on_report(from, std::move(report->content));
    } else if (auto* configured = std::get_if<configured_members_message>(&*message)) {
        configured_.learn(from, std::move(configured->listed));
        core_->readdress_founders(configured_.founders());
    } else if (const auto* asked_leases = std::get_if<lease_questions_message>(&*message)) {
        // A follower may serve before this server's own disk has the EpochStart.
        if (core_->leader() == settings_.self && asked_leases->in == core_->current_epoch()) {
            calls_.on_lease_questions(from, *asked_leases, now.monotonic);
        }
    } else if (const auto* leases = std::get_if<lease_answers_message>(&*message)) {
        if (is_following() && leases->in == core_->current_epoch()) {
            calls_.on_lease_answers(*leases);
        }
    }
    pump();
    return true;
}

void replica::send(server_id to, const peer_message& what) {
    pending_.peers.push_back({to, encode(what)});
}

// ---- roles ----

bool replica::is_leading() const {
    return core_ != nullptr && core_->current_role() == zab::role::leading;
}

bool replica::is_following() const {
    return core_ != nullptr && core_->current_role() == zab::role::following;
}

bool replica::is_serving() const {
    return is_leading() || is_following();
}

const char* replica::mode() const {
    if (is_read_only_) {
        return "read-only";
    }
    if (is_alone()) {
        return "standalone";
    }
    if (is_leading()) {
        return "leader";
    }
    return core_->members().is_voter(settings_.self) ? "follower" : "observer";
}

/// Looks at what has become of the core; every input ends here.
void replica::follow_role() {
    if (core_->current_role() != seen_role_) {
        seen_role_ = core_->current_role();
        log(log_level::info,
            "role=\"{}\" leader={} promised_epoch={} last_zxid=0x{:x} committed_zxid=0x{:x}",
            name(seen_role_),
            to_string(core_->leader()),
            core_->promised().to.value,
            core_->last().at.value,
            core_->committed().value);
    }
    if (was_leading_ && !is_leading() && core_->current_role() != zab::role::candidate &&
        core_->current_role() != zab::role::leading_syncing) {
        // The next leader decides about the writes in flight.
        was_leading_ = false;
        preparation_.clear();
        directory_.clear();
        forwarded_.clear();
    }
    if (!is_serving()) {
        if (!leaderless_since_) {
            leaderless_since_ = now_.monotonic;
        }
        return;
    }
    const bool is_new = leaderless_since_ || served_epoch_ != core_->current_epoch();
    if (leaderless_since_) {
        note_election();
    }
    leaderless_since_.reset();
    leave_read_only();
    if (is_new) {
        begin_serving();
    }
    if (forwarded_.has_held() && core_->can_propose() && !lacks_log_room()) {
        for (auto& [from, held] : forwarded_.take_held()) {
            on_forward(from, std::move(held));
        }
    }
    if (writes_.has_unsent()) {
        send_unsent();
    }
}

/// The EpochStart is applied, and with it everything of earlier epochs: what of this server's
/// requests is not in the history by now never will be, and may be asked for again (zab 4.5.6).
void replica::begin_serving() {
    const bool is_new_epoch = served_epoch_ != core_->current_epoch();
    served_epoch_ = core_->current_epoch();
    was_leading_ = is_leading();
    configured_.compare_again();
    log(log_level::info,
        "serving role={} leader={} epoch={} zxid=0x{:x} sessions={} nodes={}",
        is_leading() ? "leader" : "follower",
        core_->leader().value,
        served_epoch_.value,
        last_applied().value,
        sessions_.count(),
        state_.nodes().node_count());
    warn_of_other_lines();
    if (is_new_epoch) {
        // Clients could not reach a leader until now, so each session gets its full timeout
        // (zookeeper-protocol 10.2).
        sessions_.restart_all(now_.monotonic);
        leave_moved_sessions();
        forget_unawaited_proposals();
        // Where sessions were seen and what was received says nothing about a later epoch: origins
        // ask again from the first request that is not in the history.
        directory_.restart();
        forwarded_.restart();
        handshakes_.forget_sessions(); // they are asked for again
        divergence_.restart();
        keys_begun_in_ = {};
        calls_.begin_epoch(served_epoch_, *cluster(), now_.monotonic);
        refuse_orders();
    }
    // Also in the same epoch: messages may have been lost since this server followed last.
    calls_.ask_again();
    writes_.send_again();
    send_unsent();
    if (is_new_epoch) {
        calls_.publish_client_urls(); // it is a write too, and writes keep their order
    }
    for (const std::uint64_t token : syncs_.unconfirmed()) {
        core_->barrier(token);
    }
    if (is_new_epoch) {
        ask_again_about_sessions();
    }
    if (!serves_clients()) {
        clients_.for_each([&](connection& each) {
            if (is_of_ensemble(each)) {
                close_after_accepted_writes(each);
            }
        });
    }
    if (is_following()) {
        touch_all_sessions();
    }
    replay_held_frames();
}

/// Requests of sessions that have moved away must not be sent again: the next leader does not know
/// where the sessions are, and an old request could overtake a newer one of the same client.
void replica::leave_moved_sessions() {
    const auto is_left_behind = [](const connection& each) {
        return each.is_left_behind;
    };
    for (const connection_id id : clients_.ids_that(is_left_behind)) {
        clients_.close_after_output(*clients_.find(id));
    }
}

/// No connection waits for these writes. The next leader proposes expiry and reaping itself. A
/// client that has gone may be connected to another server, where requests of the old connection
/// must not overtake new ones.
void replica::forget_unawaited_proposals() {
    writes_.forget_if([&](const own_write& each) {
        if (is_order(each.request.type)) {
            return each.call == kv::call_id{};
        }
        const connection* const from = clients_.find(each.from);
        return from == nullptr || from->close_after_output;
    });
}

void replica::replay_held_frames() {
    const auto holds = [](const connection& each) {
        return !each.held_frames.empty() && each.phase != connection_phase::catching_up;
    };
    frame_arrived_ = now_.monotonic;
    for (const connection_id id : clients_.ids_that(holds)) {
        connection* from = clients_.find(id);
        for (const bytes& frame : std::exchange(from->held_frames, {})) {
            if (from->phase != connection_phase::closing) {
                on_request(*from, frame);
            }
        }
    }
}

/// zab 4.4.6: connections outlive a change of leaders, but never longer than a new leader would
/// surely tolerate.
void replica::close_abandoned_connections() {
    if (!leaderless_since_ || now_.monotonic - *leaderless_since_ < settings_.limits.parking_time) {
        return;
    }
    close_sessions();
}

/// Ends every connection that takes part in the ensemble; the sessions live on elsewhere.
void replica::close_sessions() {
    clients_.for_each([&](connection& each) {
        if (is_of_ensemble(each)) {
            clients_.close_after_output(each);
        }
    });
}

// ---- an orderly stop ----

void replica::resign(instant now) {
    now_ = now;
    has_resigned_ = true;
    core_->set_impaired(true);
    static_cast<void>(core_->transfer_leadership({}));
}

void replica::begin_stop(instant now) {
    resign(now);
    for (const connection_id id : clients_.ids()) {
        close_after_accepted_writes(*clients_.find(id));
    }
}

/// Only reads wait before an accepted write. Nothing after the last one has had an effect.
void replica::close_after_accepted_writes(connection& which) {
    const std::size_t kept = which.waiting.count_up_to_last_write();
    if (kept == 0) {
        return clients_.close_after_output(which);
    }
    drop_waiting(which, kept);
    clients_.close_when_answered(which);
}

// ---- what the shell brings for the core ----

void replica::on_history_read(
    server_id peer, zab::attachment number, std::vector<zab::shared_entry> entries, instant now
) {
    now_ = now;
    core_->history_read(peer, number, std::move(entries));
}

void replica::on_history_gone(server_id peer, zab::attachment number, instant now) {
    now_ = now;
    core_->history_gone(peer, number);
}

} // namespace conclave::replica
