#include "server/ports/admin/members/member_condition.hpp"

#include "server/ports/admin/facts/facts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::admin {

namespace {

/// Reports come twice a second.
constexpr std::chrono::milliseconds silence_max{3000};

/// A follower that lacks more than this is behind.
constexpr std::int64_t delay_ms_max = 1000;

/// A log sync or a round trip is slow from here on. Links between continents stay below it.
constexpr std::int64_t slow_ms = 400;

/// A follower that takes longer for one batch cannot replace a failed member of the quorum.
constexpr std::int64_t acknowledge_ms_max = 3000;

/// Nor can a follower that is so far behind.
constexpr std::int64_t alarming_delay_ms = 10'000;

std::int64_t ms_between(replica::time_point begin, replica::time_point end) {
    return std::max<std::int64_t>(0, (end - begin) / std::chrono::milliseconds{1});
}

const follower_report* follower_in(const ensemble_facts& facts, server_id id) {
    if (!facts.followers) {
        return nullptr;
    }
    const auto found = std::ranges::find(*facts.followers, id, &follower_report::id);
    return found == facts.followers->end() ? nullptr : &*found;
}

bool is_answering(const member_contact* contact, replica::time_point now) {
    return contact != nullptr && contact->is_linked &&
           (!contact->heard || now - *contact->heard <= silence_max ||
            now - contact->changed <= silence_max);
}

member_state state_of(
    const replica::member_status& member, const member_contact* contact, const ensemble_facts& facts
) {
    const bool is_heard = is_answering(contact, facts.now.monotonic);
    if (is_heard && contact->last.is_witness) {
        return member_state::witness;
    }
    if (facts.known.leader == server_id{}) {
        return is_heard ? member_state::looking : member_state::down;
    }
    if (member.id == facts.known.leader) {
        // On a slow link its reports wait after the data that this server lacks.
        const bool sends_data = facts.known.role == zab::role::following_syncing &&
                                contact != nullptr && contact->is_linked;
        return is_heard || sends_data ? member_state::in_sync : member_state::down;
    }
    const follower_report* const follower = follower_in(facts, member.id);
    if (!is_heard) {
        // A report from before the link broke proves nothing.
        constexpr std::chrono::seconds notice{1};
        const bool is_news = contact != nullptr && !contact->is_linked &&
                             facts.followers_at > contact->changed + notice;
        const bool follows_elsewhere =
            facts.known.leader != facts.known.self && follower != nullptr && is_news;
        return follows_elsewhere ? member_state::unreachable : member_state::down;
    }
    if (follower != nullptr) {
        return follower->behind_ms < delay_ms_max ? member_state::in_sync : member_state::behind;
    }
    return facts.followers ? member_state::joining : member_state::in_sync;
}

void describe_self(member_condition& own, const ensemble_facts& facts) {
    own.is_self = true;
    own.silent_ms = 0;
    own.started_wall_ms = facts.now.wall_ms - facts.uptime_ms;
    if (facts.is_witness) {
        own.state = member_state::witness;
        return;
    }
    const bool serves = facts.is_serving() || facts.known.is_alone;
    own.state = serves ? member_state::in_sync
                       : (facts.known.leader == server_id{} ? member_state::looking
                                                            : member_state::joining);
    if (const follower_report* const at = follower_in(facts, own.id); at != nullptr && serves) {
        own.state = at->behind_ms < delay_ms_max ? member_state::in_sync : member_state::behind;
    }
}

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
    member_condition& of, const follower_report& measured, server_id leader
) {
    if (measured.round_trip_ms >= slow_ms) {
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
    const bool is_overdue =
        measured.acknowledge_ms >= acknowledge_ms_max && measured.behind_ms >= delay_ms_max;
    if (is_overdue || measured.behind_ms >= alarming_delay_ms) {
        of.is_stuck = true;
        add_problem(
            of,
            "member_behind",
            fmt::format("server {} is {} behind", of.id.value, duration_text(measured.behind_ms))
        );
    }
}

void add_problems(
    member_condition& of, const member_contact* contact, const ensemble_facts& facts
) {
    if (of.is_self) {
        of.is_disk_full = facts.refuses_writes;
        add_reported_problems(of, fitness_of(facts.known, facts.input_stall), facts);
    } else if (is_answering(contact, facts.now.monotonic)) {
        of.is_disk_full = contact->last.is_impaired;
        add_reported_problems(of, contact->last.fitness, facts);
    }
    const follower_report* const measured = follower_in(facts, of.id);
    if (measured != nullptr && of.state != member_state::down) {
        add_measured_problems(of, *measured, facts.known.leader);
    }
}

} // namespace

bytes duration_text(std::int64_t ms) {
    constexpr std::int64_t second = 1000;
    constexpr std::int64_t minute = 60 * second;
    return ms < 10 * second  ? fmt::format("{:.1f} s", static_cast<double>(ms) / second)
           : ms < 2 * minute ? fmt::format("{} s", ms / second)
                             : fmt::format("{} min", ms / minute);
}

bytes_view name_of(member_state state) {
    switch (state) {
    case member_state::in_sync:
        return "in_sync";
    case member_state::behind:
        return "behind";
    case member_state::joining:
        return "joining";
    case member_state::looking:
        return "looking";
    case member_state::unreachable:
        return "unreachable";
    case member_state::witness:
        return "witness";
    case member_state::down:
        break;
    }
    return "down";
}

std::vector<member_condition>
conditions_of(const ensemble_facts& facts, const member_directory& others) {
    std::vector<member_condition> made;
    const auto own =
        std::ranges::find(facts.known.members, facts.known.self, &replica::member_status::id);
    const bytes own_address = own == facts.known.members.end() ? bytes{} : own->address;
    for (const replica::member_status& each : facts.known.members) {
        member_condition& of = made.emplace_back();
        of.id = each.id;
        of.is_leader = each.id == facts.known.leader;
        of.is_voter = each.is_voter;
        if (const follower_report* const at = follower_in(facts, each.id)) {
            of.lag_transactions = at->lag_transactions;
            of.behind_ms = at->behind_ms;
        }
        if (each.id == facts.known.self) {
            describe_self(of, facts);
            continue;
        }
        const member_contact* const contact = others.find(each.id);
        of.state = state_of(each, contact, facts);
        if (contact == nullptr) {
            continue;
        }
        if (contact->heard) {
            of.silent_ms = ms_between(*contact->heard, facts.now.monotonic);
            of.console = reachable_console(contact->last.console, each.address, own_address);
            of.version = contact->last.version;
            of.started_wall_ms = contact->last.started_wall_ms;
        } else if (contact->was_linked) {
            // An earlier version, which does not report.
            of.silent_ms =
                contact->is_linked ? 0 : ms_between(contact->changed, facts.now.monotonic);
        }
    }
    for (member_condition& each : made) {
        add_problems(each, others.find(each.id), facts);
    }
    return made;
}

bytes voters_report(
    const replica::ensemble_status& known, const std::vector<member_condition>& members
) {
    bytes obstacle = known.declared.obstacle.empty() ? known.voters_await : known.declared.obstacle;
    std::vector<std::uint32_t> ids;
    for (const member_condition& each : members) {
        if (!each.is_voter) {
            continue;
        }
        ids.push_back(each.id.value);
        if (obstacle.empty() && each.state != member_state::in_sync) {
            obstacle = fmt::format(
                "server {} to be in sync (state: {})", each.id.value, name_of(each.state)
            );
        }
    }
    const bool serves = known.role == zab::role::leading || known.role == zab::role::following;
    const bytes list = serves ? fmt::format("{}", fmt::join(ids, ",")) : "unknown";
    return obstacle.empty() ? list : list + ": waiting for " + obstacle;
}

} // namespace conclave::admin
