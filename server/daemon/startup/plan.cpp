#include "server/daemon/startup/plan.hpp"

namespace conclave::startup {

namespace {

/// Running members dial a server within this time of its start, including those it does not list.
constexpr std::chrono::milliseconds time_to_be_dialed{1500};

struct decision {
    action what;
    reason why;
};

/// After a takeover of ZooKeeper, only servers with a finished copy vote.
bool has_taken_over_ensemble(const facts& found) {
    return found.asked.is_ensemble && found.migration.takeover == takeover_state::switched;
}

/// Returns why this server, while it is empty, must not vote in any first election.
std::optional<reason> bar_to_founding(const facts& found) {
    if (found.store.was_quarantined) {
        return reason::quarantined;
    }
    if (!found.member && has_taken_over_ensemble(found)) {
        return reason::takeover_lost;
    }
    if (found.member && found.member->has_seen_election) {
        return reason::existing_cluster;
    }
    if (!found.asked.may_autocreate && !found.store.has_initialize_file) {
        return reason::no_autocreate;
    }
    return std::nullopt;
}

/// Returns why this server may vote only for a first leader that has data.
std::optional<reason> bar_to_empty_store(const facts& found) {
    if (!found.migration.foreign_data.empty() && !found.store.has_initialize_file) {
        return reason::foreign_data;
    }
    // The file `initialize` does not lift this: it may be older than the meeting.
    if (found.store.has_met_data) {
        return reason::met_data;
    }
    if (found.member && found.member->joins) {
        return reason::existing_cluster;
    }
    return std::nullopt;
}

std::optional<decision> decide_for_conclaved(const facts& found) {
    const migration_facts& migration = found.migration;
    if (!migration.unusable_takeover.empty()) {
        return decision{action::refuse, reason::takeover_unusable};
    }
    if (migration.takeover == takeover_state::unreviewed) {
        return decision{action::follow, reason::takeover_unreviewed};
    }
    if (found.asked.follows && migration.takeover != takeover_state::switched) {
        return decision{action::follow, reason::takeover_wanted};
    }
    if (migration.takeover == takeover_state::copying) {
        return decision{action::refuse, reason::takeover_unfinished};
    }
    if (!migration.minority_objection.empty()) {
        return decision{action::refuse, reason::minority_copy};
    }
    if (!migration.bad_import.empty()) {
        return decision{action::refuse, reason::bad_import};
    }
    return std::nullopt;
}

std::optional<decision> decide_for_etcd(const facts& found, const member_facts& member) {
    // A supervisor may start the program in the middle of a switch, in the place of etcd.
    if (!found.store.exists &&
        (found.asked.follows || found.migration.takeover == takeover_state::copying)) {
        return decision{action::follow, reason::takeover_wanted};
    }
    if (!member.conflict.empty()) {
        return decision{action::refuse, reason::conflict};
    }
    if (member.state == membership::importing) {
        return decision{
            member.has_etcd_database ? action::import : action::refuse, reason::import_interrupted};
    }
    if (!found.migration.bad_import.empty()) {
        return decision{action::refuse, reason::bad_import};
    }
    if (member.forces && !member.force_mark.empty()) {
        return decision{action::refuse, reason::stale_force};
    }
    if (member.state == membership::removed) {
        return member.was_reset && member.joins ? decision{action::join, reason::reset}
                                                : decision{action::refuse, reason::removed};
    }
    if (found.store.has_history && (member.forces || member.state == membership::forcing)) {
        return decision{action::force, reason::forced};
    }
    if (!found.store.exists && member.has_etcd_database) {
        return decision{action::import, reason::etcd_database};
    }
    if (!found.store.exists && !member.remains.empty() && !member.joins) {
        return decision{
            member.state == membership::founder ? action::refuse : action::join, reason::remains};
    }
    return std::nullopt;
}

/// A server that no other one can give data refuses instead of waiting without end.
decision decide_without_data(const facts& found) {
    const bool may_find_peers =
        found.asked.has_peers || (found.member && found.member->state == membership::unknown);
    const std::optional<reason> needs_data = bar_to_empty_store(found);
    if (needs_data == reason::foreign_data) {
        return {may_find_peers ? action::wait : action::refuse, *needs_data};
    }
    if (const std::optional<reason> needs_leader = bar_to_founding(found)) {
        return {may_find_peers ? action::join : action::refuse, *needs_leader};
    }
    if (needs_data) { // the server with the data may dial one that does not list it
        return {found.asked.is_ensemble ? action::wait : action::refuse, *needs_data};
    }
    return {action::bootstrap, reason::is_new};
}

decision decide(const facts& found) {
    if (const std::optional<decision> special =
            found.member ? decide_for_etcd(found, *found.member) : decide_for_conclaved(found)) {
        return *special;
    }
    return found.store.has_history ? decision{action::resume, reason::has_data}
                                   : decide_without_data(found);
}

election_rules rules_for(const facts& found) {
    election_rules rules;
    rules.may_found = !bar_to_founding(found);
    rules.may_begin_empty = !bar_to_empty_store(found);
    rules.has_met_data = found.store.has_met_data;
    rules.has_all_data = found.migration.minority_copy.empty();
    rules.was_new = found.store.is_incomplete;
    rules.bootstraps_at_once = has_taken_over_ensemble(found); // clients are waiting
    // The first member of a cluster that has grown lists only itself. If it has lost its disk, it
    // must give the others time to dial it.
    const bool may_have_grown =
        found.member && found.member->is_advertised && !found.asked.has_peers;
    if (found.asked.is_ensemble && (found.asked.needs_all_members || may_have_grown)) {
        rules.empty_start_wait = time_to_be_dialed;
    }
    if (found.member) {
        rules.forces_members = found.member->state == membership::forcing;
        if (rules.forces_members || found.member->forces) {
            rules.epoch_floor = found.member->clock_epoch;
        }
    }
    return rules;
}

} // namespace

plan plan_start(const facts& found) {
    const auto [what, why] = decide(found);
    return {what, why, rules_for(found)};
}

void election_rules::apply_to(replica::settings& settings) const {
    settings.may_found = may_found;
    settings.may_begin_empty = may_begin_empty;
    settings.has_met_data = has_met_data;
    settings.has_all_data = has_all_data;
    settings.was_new = was_new;
    settings.bootstraps_at_once = bootstraps_at_once;
    settings.forces_members = forces_members;
    settings.epoch_floor = epoch_floor;
    settings.empty_start_wait = empty_start_wait;
}

} // namespace conclave::startup
