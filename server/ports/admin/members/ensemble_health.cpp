#include "server/ports/admin/members/ensemble_health.hpp"

#include "server/ports/admin/facts/facts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::admin {

namespace {

/// Reports come twice a second.
constexpr std::chrono::milliseconds silence_max{3000};

/// A follower that lacks more than this is behind.
constexpr std::int64_t delay_ms_max = 1000;

/// From here on a delay concerns the whole ensemble: its history may soon be elsewhere.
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
    const bool serves = facts.known.role == zab::role::leading ||
                        facts.known.role == zab::role::following || facts.known.is_alone;
    own.state = serves ? member_state::in_sync
                       : (facts.known.leader == server_id{} ? member_state::looking
                                                            : member_state::joining);
    if (const follower_report* const at = follower_in(facts, own.id); at != nullptr && serves) {
        own.state = at->behind_ms < delay_ms_max ? member_state::in_sync : member_state::behind;
    }
}

bytes list_of(const std::vector<server_id>& ids) {
    bytes text = ids.size() == 1 ? "server " : "servers ";
    for (std::size_t index = 0; index < ids.size(); ++index) {
        const bool is_last = index + 1 == ids.size();
        text += index == 0 ? "" : is_last ? " and " : ", ";
        text += std::to_string(ids[index].value);
    }
    return text;
}

bytes survival_text(std::size_t count) {
    return count == 0   ? bytes{"no further failure is survived"}
           : count == 1 ? bytes{"one more failure is survived"}
                        : fmt::format("{} more failures are survived", count);
}

/// "1.2 s", "45 s", "12 min".
bytes time_text(std::int64_t ms) {
    constexpr std::int64_t second = 1000;
    constexpr std::int64_t minute = 60 * second;
    return ms < 10 * second  ? fmt::format("{:.1f} s", static_cast<double>(ms) / second)
           : ms < 2 * minute ? fmt::format("{} s", ms / second)
                             : fmt::format("{} min", ms / minute);
}

using conditions = std::vector<member_condition>;

std::vector<server_id> ids_in(const conditions& members, member_state state) {
    std::vector<server_id> ids;
    for (const member_condition& each : members) {
        if (each.state == state) {
            ids.push_back(each.id);
        }
    }
    return ids;
}

/// The members that need attention, the worst first.
std::vector<bytes> complaints_about(const ensemble_facts& facts, const conditions& members) {
    std::vector<bytes> found;
    const auto add = [&](member_state state, bytes_view of_one, bytes_view of_several) {
        const std::vector<server_id> ids = ids_in(members, state);
        if (!ids.empty()) {
            found.push_back(
                fmt::format("{} {}", list_of(ids), ids.size() == 1 ? of_one : of_several)
            );
        }
    };
    if (facts.known.declared.awaits != replica::awaited::nothing) {
        found.push_back(facts.known.declared.sentence);
    }
    add(member_state::down, "is down", "are down");
    add(member_state::unreachable,
        "has no connection to this server",
        "have no connection to this server");
    add(member_state::witness,
        "has a damaged checkpoint and only votes",
        "have damaged checkpoints and only vote");
    add(member_state::joining, "does not follow the leader yet", "do not follow the leader yet");
    for (const member_condition& each : members) {
        if (each.state == member_state::behind && *each.behind_ms >= alarming_delay_ms) {
            found.push_back(
                fmt::format("server {} is {} behind", each.id.value, time_text(*each.behind_ms))
            );
        }
    }
    if (facts.refuses_writes) {
        found.emplace_back("the disk of this server is full");
    }
    return found;
}

bytes leaderless_text(const ensemble_facts& facts, const conditions& members) {
    const std::vector<server_id> down = ids_in(members, member_state::down);
    const replica::declared_status& declared = facts.known.declared;
    return fmt::format(
        "no leader for {}: {}{}",
        time_text(facts.known.leaderless_ms),
        down.empty() ? bytes{"an election is in progress"}
                     : fmt::format("{} {} down", list_of(down), down.size() == 1 ? "is" : "are"),
        declared.surplus_count == 0 ? "" : "; " + declared.sentence
    );
}

} // namespace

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

std::size_t failures_survived(const zab::membership_state& members, std::vector<server_id> alive) {
    const auto has_quorum = [&](server_id without) {
        return members.is_quorum([&](const zab::member& each) {
            return each.id != without && std::ranges::find(alive, each.id) != alive.end();
        });
    };
    std::size_t count = 0;
    while (!alive.empty() && std::ranges::all_of(alive, has_quorum)) {
        // The worst case: the heaviest fails.
        const auto weight = [&](server_id id) {
            const zab::member* const known = members.find(id);
            return known == nullptr ? 0 : known->weight;
        };
        alive.erase(std::ranges::max_element(alive, {}, weight));
        ++count;
    }
    return count;
}

ensemble_health
health_of(const ensemble_facts& facts, const std::vector<member_condition>& members) {
    if (facts.known.yields) {
        return {health_level::failing, facts.known.second_ensemble, 0};
    }
    if (!facts.known.quarantine.empty()) {
        return {health_level::failing, "this server is quarantined: " + facts.known.quarantine, 0};
    }
    if (facts.is_witness) {
        return {health_level::failing, bytes{witness_text}, 0};
    }
    if (facts.known.is_alone && facts.known.second_ensemble.empty()) {
        return facts.refuses_writes
                   ? ensemble_health{health_level::degraded, "the disk of this server is full", 0}
                   : ensemble_health{health_level::ok, "a server alone: no failure is survived", 0};
    }
    if (facts.known.leader == server_id{}) {
        return {health_level::failing, leaderless_text(facts, members), 0};
    }
    std::vector<server_id> alive;
    for (const member_condition& each : members) {
        const bool counts = each.state == member_state::in_sync ||
                            each.state == member_state::behind ||
                            each.state == member_state::unreachable;
        if (each.is_voter && counts) {
            alive.push_back(each.id);
        }
    }
    const std::size_t survived = failures_survived(facts.members, std::move(alive));
    std::vector<bytes> complaints = complaints_about(facts, members);
    if (!facts.known.second_ensemble.empty()) {
        complaints.push_back(facts.known.second_ensemble);
    }
    if (!complaints.empty()) {
        return {
            health_level::degraded,
            fmt::format("{}, {}", fmt::join(complaints, "; "), survival_text(survived)),
            survived};
    }
    return {
        health_level::ok,
        fmt::format(
            "all {} servers are in sync, {}",
            members.size(),
            survived == 0   ? bytes{"no failure is survived"}
            : survived == 1 ? bytes{"one failure is survived"}
                            : fmt::format("{} failures are survived", survived)
        ),
        survived};
}

} // namespace conclave::admin
