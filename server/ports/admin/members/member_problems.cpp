#include "server/ports/admin/members/member_problems.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::admin {

namespace {

/// A log sync or a round trip is slow from here on. Links between continents stay below it.
constexpr std::int64_t slow_ms = 400;

/// A follower that takes longer for one batch cannot replace a failed member of the quorum.
constexpr std::int64_t acknowledge_ms_max = 3000;

/// Nor can a follower that is so far behind.
constexpr std::int64_t alarming_delay_ms = 10'000;

/// A process that has paused for so much of the last ten seconds is starved.
constexpr std::int64_t paused_ms_max = 3000;

/// Returns the mean duration of the member's latest log syncs if they are slow. Unlike the pace,
/// this also finds disks that are all equally slow.
std::optional<std::int64_t> slow_sync_ms(const ensemble_facts& facts, server_id id) {
    constexpr std::int64_t age_ms_max = 15'000;
    constexpr std::uint64_t lasting_ms = 2000;
    const auto heard = facts.disks.find(id);
    if (heard == facts.disks.end() || facts.now.wall_ms - heard->second.wall_ms > age_ms_max) {
        return std::nullopt;
    }
    const replica::disk_message& syncs = heard->second.told;
    const std::uint64_t mean_ms = syncs.recent_mean / 1000;
    // One slow sync is no reason for a warning, but an election consists of only a few.
    const bool matters = !facts.is_serving() || mean_ms * syncs.recent_count >= lasting_ms;
    const auto took_ms = static_cast<std::int64_t>(mean_ms);
    return matters && took_ms >= slow_ms ? std::optional{took_ms} : std::nullopt;
}

void add_problem(member_condition& of, bytes_view reason, bytes detail) {
    of.problems.push_back({reason, std::move(detail), probe_effect::warning, of.id});
}

void add_reported_problems(
    member_condition& of, const fitness_report& reported, const ensemble_facts& facts
) {
    const bytes who = facts.known.is_alone ? "this server" : fmt::format("server {}", of.id.value);
    if (of.is_disk_full && !of.is_self) {
        add_problem(of, "member_disk_full", fmt::format("the disk of {} is full", who));
    }
    of.is_stuck = reported.disk_pace == zab::pace::stalled || reported.is_input_stalled;
    if (of.is_disk_full) {
        return; // this explains all other symptoms
    }
    const std::optional<std::int64_t> sync_ms = slow_sync_ms(facts, of.id);
    if (reported.disk_pace == zab::pace::stalled) {
        return add_problem(
            of, "slow_disk", fmt::format("the log disk of {} does not respond", who)
        );
    }
    if (sync_ms || reported.disk_pace == zab::pace::slow) {
        const bytes figure = sync_ms ? " (a sync takes " + duration_text(*sync_ms) + ")" : "";
        add_problem(of, "slow_disk", fmt::format("the log disk of {} is slow{}", who, figure));
    } else if (reported.overdue_checkpoint_ms != 0) {
        add_problem(
            of,
            "slow_disk",
            fmt::format(
                "the data disk of {} has not finished a checkpoint after {}",
                who,
                duration_text(reported.overdue_checkpoint_ms)
            )
        );
    }
    if (of.is_self) {
        return; // `health_of` has more to say about this server
    }
    const bool follows = of.state == member_state::in_sync || of.state == member_state::behind;
    if (reported.is_input_stalled) {
        add_problem(of, "member_not_serving", who + " takes no requests (its /readyz says why)");
    } else if (follows && reported.available == replica::availability::catching_up) {
        add_problem(of, "member_not_serving", who + " sends clients away until it has caught up");
    }
}

/// The leader's measurements also cover members whose release or state keeps them from reporting.
void add_measured_problems(
    member_condition& of, const follower_report& measured, server_id leader, bool may_blame_link
) {
    if (measured.round_trip_ms >= slow_ms && may_blame_link) {
        add_problem(
            of,
            "slow_link",
            fmt::format(
                "the link between server {} and the leader, server {}, is slow (a round trip takes "
                "{})",
                of.id.value,
                leader.value,
                duration_text(measured.round_trip_ms)
            )
        );
    }
    // The time of the acknowledgment restarts whenever the follower attaches again.
    const bool is_overdue = measured.acknowledge_ms >= acknowledge_ms_max &&
                            measured.behind_ms >= follower_report::behind_ms_max;
    if (is_overdue || measured.behind_ms >= alarming_delay_ms) {
        of.is_stuck = true;
        add_problem(
            of,
            "member_behind",
            fmt::format("server {} is {} behind", of.id.value, duration_text(measured.behind_ms))
        );
    }
}

/// The last report of a starved member counts although it is silent, because it is silent most of
/// the time.
std::int64_t
paused_ms_of(server_id id, const ensemble_facts& facts, const member_directory& others) {
    constexpr std::chrono::seconds age_max{15};
    if (id == facts.known.self) {
        return facts.known.paused_ms;
    }
    const member_contact* const contact = others.find(id);
    const bool is_recent = contact != nullptr && contact->is_linked && contact->heard &&
                           facts.now.monotonic - *contact->heard <= age_max;
    return is_recent ? contact->last.fitness.paused_ms : 0;
}

/// Short pauses are named only if they explain a slow round trip.
void add_starvation(member_condition& of, const ensemble_facts& facts, std::int64_t paused_ms) {
    const auto is_slow = [&](const follower_report& each) {
        return (of.is_leader || each.id == of.id) && each.round_trip_ms >= slow_ms;
    };
    const bool has_symptom = facts.followers && std::ranges::any_of(*facts.followers, is_slow);
    if (paused_ms >= (has_symptom ? slow_ms : paused_ms_max)) {
        add_problem(
            of,
            "slow_cpu",
            fmt::format(
                "server {} gets too little CPU time (it was paused for at least {} of the last 10 "
                "s)",
                of.id.value,
                duration_text(paused_ms)
            )
        );
    }
}

/// Returns a member that still reaches the one that is silent here, or none. Its report must be so
/// much newer than that silence that it would have noticed a crash.
server_id
find_contact_of(server_id silent, const ensemble_facts& facts, const member_directory& others) {
    const member_contact* const lost = others.find(silent);
    const replica::time_point started =
        facts.now.monotonic - std::chrono::milliseconds{facts.uptime_ms};
    const replica::time_point silent_since =
        lost != nullptr ? lost->heard.value_or(started) : started;
    for (const replica::member_status& each : facts.known.members) {
        const member_contact* const other = others.find(each.id);
        if (other != nullptr && other->is_heard(facts.now.monotonic) &&
            *other->heard > silent_since + 2 * member_contact::silence_max &&
            std::ranges::count(other->last.heard, silent) != 0) {
            return each.id;
        }
    }
    return {};
}

/// If only the leader's messages are lost, the leader still lists such a member as its follower.
bool lacks_leader(const member_report& last, server_id leader) {
    return last.fitness.available == replica::availability::catching_up &&
           std::ranges::count(last.heard, leader) == 0;
}

void add_broken_link(
    member_condition& of, const ensemble_facts& facts, const member_directory& others
) {
    const server_id leader = facts.known.leader;
    const member_contact* const contact = others.find(of.id);
    if (of.state == member_state::down && of.problems.empty()) {
        const server_id neighbor = find_contact_of(of.id, facts, others);
        if (neighbor != server_id{}) {
            add_problem(
                of,
                "broken_link",
                fmt::format(
                    "server {} does not reach this server, although it reaches server {}",
                    of.id.value,
                    neighbor.value
                )
            );
        }
    } else if (of.state == member_state::joining && !of.is_self && leader != facts.known.self) {
        if (contact->last.role == zab::role::looking && lacks_leader(contact->last, leader)) {
            add_problem(
                of,
                "broken_link",
                fmt::format(
                    "server {} does not reach the leader, server {}", of.id.value, leader.value
                )
            );
        }
    }
}

} // namespace

void add_problems(
    member_condition& of, const ensemble_facts& facts, const member_directory& others
) {
    const member_contact* const contact = others.find(of.id);
    const std::int64_t paused_ms = paused_ms_of(of.id, facts, others);
    add_starvation(of, facts, paused_ms);
    add_broken_link(of, facts, others);
    if (of.is_self) {
        of.is_disk_full = facts.refuses_writes;
        add_reported_problems(of, fitness_of(facts.known, facts.input_stall), facts);
    } else if (contact != nullptr && contact->is_answering(facts.now.monotonic)) {
        of.is_disk_full = contact->last.is_impaired;
        add_reported_problems(of, contact->last.fitness, facts);
        of.is_stuck |= of.lag_transactions && lacks_leader(contact->last, facts.known.leader);
    }
    const follower_report* const measured = facts.follower(of.id);
    if (measured != nullptr && of.state != member_state::down) {
        const server_id leader = facts.known.leader;
        const bool is_starved = std::max(paused_ms, paused_ms_of(leader, facts, others)) >= slow_ms;
        add_measured_problems(of, *measured, leader, !is_starved);
    }
}

} // namespace conclave::admin
