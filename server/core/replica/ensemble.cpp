/// The replica as one server of an ensemble: messages of the others, and changes of role (zab 4.5).
#include "server/core/replica/replica.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace conclave::replica {

// ---- inputs from peers ----

void replica::on_link_up(server_id peer, instant now, std::uint16_t version) {
    shared_.now = now;
    shared_.link_versions[peer] = version;
    links_.survey().on_link_up(peer);
    writes_.on_link_up(peer);
    second_ensemble_.forget(peer);
    shared_.history.versions().note_link(peer, version);
    member_changes_.send_own_lines(peer);
    member_changes_.send_logged_members(peer);
    shared_.core->advance(now.monotonic, now.wall_ms);
    shared_.core->link_up(peer);
    health_.on_link_up(peer);
    if (is_following() && shared_.core->leader() == peer) {
        resend(new_contact::link);
    }
    pump();
}

void replica::on_link_down(server_id peer, zab::link_loss why, instant now) {
    shared_.now = now;
    shared_.core->advance(now.monotonic, now.wall_ms);
    shared_.link_versions.erase(peer);
    links_.survey().on_link_down(peer);
    member_changes_.on_link_down(peer);
    shared_.core->link_down(peer, why);
    health_.on_link_down(peer);
    pump();
}

void replica::on_link_refused(server_id peer, link_refusal why, instant now) {
    shared_.now = now;
    if (members().find(peer) == nullptr) {
        member_changes_.outsiders().note_refusal(peer, now.monotonic);
    }
    const bool may_have_data =
        why.may_have_data && !(why.is_unused() && why.standing->voter_count == 1);
    if (why.is_member) {
        shared_.core->link_refused(peer, may_have_data);
    } else if (may_have_data) {
        shared_.core->postpone_empty_start(now.monotonic);
    }
    // Declared lists grow at their end, so the cluster of the first server is the original one.
    const bool is_newcomer =
        shared_.configured.has_declared_members && members().find(peer) == nullptr &&
        members().find(shared_.configured.ensemble.members.front().id) != nullptr;
    // The finding outlasts an election, and without a leader the server is not ready anyway.
    cluster_standing own = standing_towards(peer);
    own.voter_count = static_cast<std::uint32_t>(members_in_force().voter_count());
    const bool is_rival = why.standing ? why.is_other_ensemble || is_leftover(own, *why.standing)
                                       : why.is_other_ensemble && !is_newcomer;
    if (is_rival && why.may_have_data) {
        second_ensemble_.note(peer, own, std::move(why), now.monotonic);
        health_.review();
    }
}

void replica::on_peer_traffic(server_id from, std::size_t size, time_point waited, instant now) {
    shared_.now = now;
    shared_.core->advance(now.monotonic, now.wall_ms);
    if (!links_.survey().is_blocked_by_padding(from)) {
        shared_.core->note_traffic(from);
    }
    links_.on_arrival(from, size, waited);
    pump();
}

void replica::declare_members(std::optional<zab::membership> listed, instant now) {
    shared_.now = now;
    member_changes_.on_own_lines(std::move(listed));
    for (const auto& [peer, version] : shared_.link_versions) {
        member_changes_.send_own_lines(peer);
    }
}

bool replica::on_peer_frame(server_id from, bytes_view frame, instant now) {
    shared_.now = now;
    links_.survey().count_received(from, frame.size());
    const auto takes_it = [&](service* each) {
        return each->on_message(from, frame);
    };
    if (std::optional<peer_message> message = decode_message<peer_message>(frame)) {
        on_message(from, *std::move(message));
    } else if (!is_witness() && std::ranges::none_of(shared_.services, takes_it)) {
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
                shared_.counted.proposal_delay.add(age_of(*each, shared_.now));
            }
        }
        shared_.core->advance(shared_.now.monotonic, shared_.now.wall_ms);
        shared_.core->receive(from, std::move(*core));
    } else if (auto* forwarded = std::get_if<forward_message>(&message)) {
        writes_.on_forward(from, std::move(*forwarded));
    } else if (auto* of_tenants = std::get_if<tenant_forward_message>(&message)) {
        for (auto [request, tenant] :
             std::views::zip(of_tenants->writes.requests, of_tenants->tenants)) {
            request.tenant = tenant;
        }
        if (of_tenants->tenants.size() == of_tenants->writes.requests.size()) {
            writes_.on_forward(from, std::move(of_tenants->writes));
        }
    } else if (const auto* echo = std::get_if<echo_message>(&message)) {
        writes_.on_echo(from, *echo);
    } else if (const auto* digests = std::get_if<digests_message>(&message)) {
        digests_.on_digests(from, *digests);
    } else if (const auto* divergence = std::get_if<divergence_message>(&message)) {
        digests_.on_divergence(from, *divergence);
    } else if (const auto* disk = std::get_if<disk_message>(&message)) {
        reports_.on_disk_told(from, *disk);
    } else if (const auto* report = std::get_if<report_message>(&message)) {
        reports_.on_report(from, report->content);
    } else if (const auto* condition = std::get_if<condition_message>(&message)) {
        health_.on_condition(from, *condition);
    } else if (const auto* large = std::get_if<large_write_message>(&message)) {
        if (members().find(from) != nullptr) {
            writes_.expect_write(large->size);
        }
    } else if (const auto* probe = std::get_if<probe_message>(&message)) {
        links_.survey().on_probe(from, *probe);
    } else if (const auto* padding = std::get_if<padding_message>(&message)) {
        links_.on_padding(from, *padding);
    } else if (const auto* rate = std::get_if<link_rate_message>(&message)) {
        links_.on_link_rate(from, *rate);
    } else if (const auto* relayed = std::get_if<relayed_rate_message>(&message)) {
        links_.on_link_rate(relayed->receiver, relayed->measured);
    } else if (auto* configured = std::get_if<configured_members_message>(&message)) {
        member_changes_.on_server_lines(from, std::move(configured->listed));
    } else if (auto* logged = std::get_if<logged_members_message>(&message)) {
        member_changes_.outsiders().learn(std::move(logged->logged));
    } else if (const auto* wish = std::get_if<hand_over_message>(&message)) {
        const bool is_current = port_.place().is_leading && wish->in == port_.place().current &&
                                members().find(from) != nullptr;
        static_cast<void>(is_current && port_.begin_hand_over(wish->to));
    }
}

std::uint16_t replica::peer_version_needed() const {
    return std::max(peer_version_min, shared_.history.versions().required());
}

bool replica::has_other_voters() const {
    return std::ranges::any_of(members_in_force().members, [&](const zab::member& each) {
        return each.is_voter && each.id != self();
    });
}

void replica::on_reported_disk(server_id member, bool is_full) {
    const auto link = shared_.link_versions.find(member);
    if (link != shared_.link_versions.end() && link->second < peer_version_of_conditions) {
        health_.on_condition(member, {is_full, 0});
    }
}

// ---- roles ----

/// Once the EpochStart is applied, so is everything of earlier epochs: what of this server's
/// requests is not in the history by then never will be, and may be asked for again (zab 4.5.6).
void replica::follow_role() {
    const role_change change = roles_.review();
    if (change.has_stopped_leading) {
        writes_.on_leadership_ended();
        for (service* each : shared_.services) {
            each->on_leadership_ended();
        }
    }
    catch_up_.report_progress(shared_.now.monotonic);
    if (change.contact) {
        catch_up_.on_serving();
        member_changes_.on_serving();
        if (change.contact == new_contact::epoch) {
            digests_.on_new_epoch();
        }
        resend(*change.contact);
    }
}

void replica::resend(new_contact why) {
    for (service* each : shared_.services) {
        each->before_resending(why);
    }
    writes_.resend(why);
    if (why != new_contact::link) { // the core repeats those that it has sent
        entries_.repeat_barriers();
    }
    for (service* each : shared_.services) {
        each->after_resending(why);
    }
}

void replica::resign(instant now) {
    shared_.now = now;
    health_.resign();
}

bool replica::hand_over(server_id to, instant now) {
    shared_.now = now;
    const ensemble_place place = port_.place();
    if (!place.is_following || port_.version_of(place.leader) < peer_version_of_operators) {
        return port_.begin_hand_over(to);
    }
    // The leader does not answer, so what it would decline is declined here.
    const bool is_up = to == self() || shared_.link_versions.contains(to);
    const bool may_lead =
        to == server_id{} || (is_up && members().is_electable(to) && to != place.leader);
    if (may_lead) {
        port_.send(place.leader, encode_message(hand_over_message{place.current, to}));
    }
    return may_lead;
}

} // namespace conclave::replica
