/// The replica as one server of an ensemble: messages of the others, and changes of role (zab 4.5).
#include "server/core/replica/replica.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <utility>

namespace conclave::replica {

// ---- inputs from peers ----

void replica::on_link_up(server_id peer, instant now, std::uint16_t version) {
    now_ = now;
    link_versions_[peer] = version;
    survey_.on_link_up(peer);
    if (forwarded_to_ == peer) {
        forwarded_to_ = {};
    }
    second_ensemble_.forget(peer);
    history_.versions().note_link(peer, version);
    member_changes_.send_own_lines(peer);
    member_changes_.send_logged_members(peer);
    core_->advance(now.monotonic, now.wall_ms);
    core_->link_up(peer);
    note_disk_of(peer, false); // until its first report
    if (is_following() && core_->leader() == peer) {
        resend(new_contact::link);
    }
    pump();
}

void replica::on_link_down(server_id peer, zab::link_loss why, instant now) {
    now_ = now;
    core_->advance(now.monotonic, now.wall_ms);
    link_versions_.erase(peer);
    survey_.on_link_down(peer);
    member_changes_.on_link_down(peer);
    core_->link_down(peer, why);
    note_disk_of(peer, std::nullopt);
    pump();
}

void replica::on_link_refused(server_id peer, link_refusal why, instant now) {
    now_ = now;
    if (members().find(peer) == nullptr) {
        member_changes_.outsiders().note_refusal(peer, now.monotonic);
    }
    if (why.is_member) {
        core_->link_refused(peer, why.may_have_data);
    } else if (why.may_have_data) {
        core_->postpone_empty_start(now.monotonic);
    }
    // Declared lists grow at their end, so the cluster of the first server is the original one.
    const bool is_newcomer = settings_.has_declared_members && members().find(peer) == nullptr &&
                             members().find(settings_.ensemble.members.front().id) != nullptr;
    if (why.is_other_ensemble && why.may_have_data && (why.standing || !is_newcomer)) {
        // The finding outlasts an election, and without a leader the server is not ready anyway.
        cluster_standing own = standing_towards(peer);
        own.voter_count = static_cast<std::uint32_t>(members_in_force().voter_count());
        second_ensemble_.note(peer, own, std::move(why), now.monotonic);
    }
}

void replica::on_peer_traffic(server_id from, std::size_t size, time_point waited, instant now) {
    now_ = now;
    core_->advance(now.monotonic, now.wall_ms);
    if (!survey_.is_blocked_by_padding(from)) {
        core_->note_traffic(from);
    }
    measure_arrival(from, size, waited);
    pump();
}

void replica::declare_members(std::optional<zab::membership> listed, instant now) {
    now_ = now;
    member_changes_.on_own_lines(std::move(listed));
    for (const auto& [peer, version] : link_versions_) {
        member_changes_.send_own_lines(peer);
    }
}

bool replica::on_peer_frame(server_id from, bytes_view frame, instant now) {
    now_ = now;
    survey_.count_received(from, frame.size());
    const auto takes_it = [&](service* each) {
        return each->on_message(from, frame);
    };
    if (std::optional<peer_message> message = decode_message<peer_message>(frame)) {
        on_message(from, *std::move(message));
    } else if (!is_witness() && std::ranges::none_of(services_, takes_it)) {
        return false;
    }
    pump();
    return true;
}

void replica::on_message(server_id from, peer_message message) {
    if (auto* core = std::get_if<zab::message>(&message)) {
        if (const auto* append = std::get_if<zab::append_message>(core);
            append != nullptr && is_following()) {
            for (const zab::shared_entry& each : append->entries) {
                counters_.proposal_delay.add(age_of(*each));
            }
        }
        core_->advance(now_.monotonic, now_.wall_ms);
        core_->receive(from, std::move(*core));
    } else if (auto* forwarded = std::get_if<forward_message>(&message)) {
        on_forward(from, std::move(*forwarded));
    } else if (const auto* echo = std::get_if<echo_message>(&message)) {
        on_echo(from, *echo);
    } else if (const auto* digests = std::get_if<digests_message>(&message)) {
        digests_.on_digests(from, *digests);
    } else if (const auto* divergence = std::get_if<divergence_message>(&message)) {
        digests_.on_divergence(from, *divergence);
    } else if (const auto* disk = std::get_if<disk_message>(&message)) {
        reports_.on_disk_told(from, *disk);
    } else if (const auto* report = std::get_if<report_message>(&message)) {
        if (reports_.on_report(from, report->content) && settings_.reports_full_disk != nullptr) {
            note_disk_of(from, settings_.reports_full_disk(report->content));
        }
    } else if (const auto* large = std::get_if<large_write_message>(&message)) {
        if (members().find(from) != nullptr) {
            expect_write(large->size);
        }
    } else if (const auto* probe = std::get_if<probe_message>(&message)) {
        survey_.on_probe(from, *probe);
    } else if (const auto* padding = std::get_if<padding_message>(&message)) {
        if (const std::optional<link_rate_message> measured = survey_.on_padding(from, *padding)) {
            report_link_rate(*measured);
        }
    } else if (const auto* rate = std::get_if<link_rate_message>(&message)) {
        on_link_rate(from, *rate);
    } else if (const auto* relayed = std::get_if<relayed_rate_message>(&message)) {
        on_link_rate(relayed->receiver, relayed->measured);
    } else if (auto* configured = std::get_if<configured_members_message>(&message)) {
        member_changes_.on_server_lines(from, std::move(configured->listed));
    } else if (auto* logged = std::get_if<logged_members_message>(&message)) {
        member_changes_.outsiders().learn(std::move(logged->logged));
    }
}

std::uint16_t replica::peer_version_needed() const {
    return std::max(peer_version_min, history_.versions().required());
}

bool replica::has_other_voters() const {
    return std::ranges::any_of(members_in_force().members, [&](const zab::member& each) {
        return each.is_voter && each.id != self();
    });
}

// ---- roles ----

bool replica::is_leading() const {
    return core_ != nullptr && !is_witness() && core_->current_role() == zab::role::leading;
}

bool replica::is_following() const {
    return core_ != nullptr && !is_witness() && core_->current_role() == zab::role::following;
}

bool replica::is_serving() const {
    return is_leading() || is_following();
}

bool replica::is_new() const {
    return is_witness() || catch_up_.is_new();
}

bool replica::needs_restart() const {
    return core_->needs_restart() || !quarantine().empty();
}

void replica::review_availability() {
    const time_point now = now_.monotonic;
    const zab::pace disk_pace = core_->own_pace();
    availability_facts facts;
    facts.is_alone = is_alone();
    facts.is_witness = is_witness();
    facts.is_serving = is_serving();
    facts.is_stopped = core_->current_role() == zab::role::stopped;
    // A leader with stalled input keeps its clients until another server has taken over.
    facts.is_disk_stalled = disk_pace == zab::pace::stalled ||
                            (is_following() && input_stall_.is_fault_of_own_disk(now) &&
                             !input_stall_.describe(now).empty());
    // A long entry takes its time on every server, so it is no reason to send clients away.
    const bool is_excused =
        is_within_entry_ && has_to_apply() && !sends_clients_away(current_availability());
    facts.do_others_serve = !facts.is_serving && !is_excused && core_->do_others_serve();
    facts.is_isolated = core_->is_isolated();
    facts.applied = last_applied();
    facts.leader_commit = is_excused ? zxid{} : core_->leader_commit();
    facts.is_disk_slow = is_following() && disk_pace == zab::pace::slow;
    facts.held_back_time = turns_.held_back_time(now);
    facts.link_delay = core_->link_delay();
    facts.grace = core_->grace();
    availability_.note(facts, now);
}

/// Looks at what has become of the core; every input ends here.
void replica::follow_role() {
    if (core_->current_role() != seen_role_) {
        if (seen_role_ == zab::role::following_syncing && is_following()) {
            counters_.sync_time.add(between(role_since_, now_.monotonic));
        }
        seen_role_ = core_->current_role();
        role_since_ = now_.monotonic;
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
        forwarded_.clear();
        for (service* each : services_) {
            each->on_leadership_ended();
        }
    }
    if (preparing_ && (!is_leading() || preparing_->in != core_->current_epoch())) {
        preparing_.reset(); // its server asks the next leader
    }
    catch_up_.report_progress(now_.monotonic);
    if (!is_serving()) {
        if (!leaderless_since_) {
            leaderless_since_ = now_.monotonic;
        }
        return;
    }
    const bool has_new_leader = leaderless_since_ || served_epoch_ != core_->current_epoch();
    if (leaderless_since_) {
        note_election();
    }
    leaderless_since_.reset();
    if (has_new_leader) {
        begin_serving();
    }
    send_waiting_writes();
}

void replica::note_election() {
    constexpr std::size_t count_max = 32;
    const time_point took = std::max(time_point{}, now_.monotonic - *leaderless_since_);
    counters_.election_time.add(between(time_point{}, took));
    elections_.push_back(
        {now_.wall_ms,
         std::chrono::duration_cast<std::chrono::milliseconds>(took),
         core_->leader(),
         core_->current_epoch()}
    );
    if (elections_.size() > count_max) {
        elections_.pop_front();
    }
}

/// The EpochStart is applied, and with it everything of earlier epochs: what of this server's
/// requests is not in the history by now never will be, and may be asked for again (zab 4.5.6).
void replica::begin_serving() {
    const bool is_new_epoch = served_epoch_ != core_->current_epoch();
    served_epoch_ = core_->current_epoch();
    was_leading_ = is_leading();
    bytes fields;
    for (const service* each : services_) {
        fields += each->describe();
    }
    log(log_level::info,
        "serving role={} leader={} epoch={} zxid=0x{:x}{}",
        is_leading() ? "leader" : "follower",
        core_->leader().value,
        served_epoch_.value,
        last_applied().value,
        fields);
    catch_up_.on_serving();
    member_changes_.on_serving();
    if (is_new_epoch) {
        // Origins ask again from the first request that is not in the history.
        forwarded_.restart();
        digests_.on_new_epoch();
    }
    resend(is_new_epoch ? new_contact::epoch : new_contact::same_leader);
}

/// Messages may have been lost, also within an epoch. The leader recognises what it has received.
void replica::resend(new_contact why) {
    for (service* each : services_) {
        each->before_resending(why);
    }
    // An unbroken link still delivers them, and copies would add to the delay that looked like
    // the leader's death.
    if (std::exchange(forwarded_to_, core_->leader()) != core_->leader() ||
        why == new_contact::epoch) {
        writes_.send_again();
        forward_window_.restart();
    }
    if (next_announcement_ != time_point::max()) {
        is_announcing_ |= announce_write(writes_.largest_size());
    }
    send_unsent();
    if (why != new_contact::link) { // the core repeats those that it has sent
        for (const std::uint64_t token : barriers_.unconfirmed()) {
            core_->barrier(token);
        }
    }
    for (service* each : services_) {
        each->after_resending(why);
    }
}

void replica::resign(instant now) {
    now_ = now;
    has_resigned_ = true;
    core_->set_impaired(true);
    static_cast<void>(core_->transfer_leadership({}));
}

bool replica::hand_over(server_id to, instant now) {
    now_ = now;
    const bool is_begun = begin_hand_over(to);
    if (is_begun) {
        pump();
    }
    return is_begun;
}

bool replica::begin_hand_over(server_id to) {
    const bool is_begun = is_leading() && to != settings_.self && core_->transfer_leadership(to);
    if (is_begun) {
        log(log_level::info, "leadership handed over by an operator to={}", to.value);
    }
    return is_begun;
}

} // namespace conclave::replica
