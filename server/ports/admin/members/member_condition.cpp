#include "server/ports/admin/members/member_condition.hpp"

#include "server/ports/admin/facts/facts.hpp"
#include "server/ports/admin/members/member_problems.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::admin {

namespace {

std::int64_t ms_between(replica::time_point begin, replica::time_point end) {
    return std::max<std::int64_t>(0, (end - begin) / std::chrono::milliseconds{1});
}

member_state state_of(
    const replica::member_status& member, const member_contact* contact, const ensemble_facts& facts
) {
    const bool is_heard = contact != nullptr && contact->is_answering(facts.now.monotonic);
    if (is_heard && contact->last.is_witness) {
        return member_state::witness;
    }
    if (facts.known.leader == server_id{}) {
        return is_heard ? member_state::looking : member_state::down;
    }
    if (member.id == facts.known.leader) {
        // On a slow link its reports wait after the data that this server lacks.
        const bool follows = facts.known.role == zab::role::following_syncing ||
                             facts.known.role == zab::role::following;
        const bool sends_data = follows && contact != nullptr && contact->is_linked;
        return is_heard || sends_data ? member_state::in_sync : member_state::down;
    }
    const follower_report* const follower = facts.follower(member.id);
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
        return follower->behind_ms < follower_report::behind_ms_max ? member_state::in_sync
                                                                    : member_state::behind;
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
    if (const follower_report* const at = facts.follower(own.id); at != nullptr && serves) {
        own.state = at->behind_ms < follower_report::behind_ms_max ? member_state::in_sync
                                                                   : member_state::behind;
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
        if (const follower_report* const at = facts.follower(each.id)) {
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
            // Its first report has not arrived.
            of.silent_ms =
                contact->is_linked ? 0 : ms_between(contact->changed, facts.now.monotonic);
        }
    }
    for (member_condition& each : made) {
        add_problems(each, facts, others);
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
