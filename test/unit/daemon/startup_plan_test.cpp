#include "server/daemon/startup/plan.hpp"

#include <catch2/catch.hpp>

#include <set>
#include <utility>

namespace conclave::startup {

namespace {

/// Reads one number as a sequence of choices.
struct choices {
    std::uint32_t rest;

    std::uint32_t below(std::uint32_t count) { return std::exchange(rest, rest / count) % count; }

    bool flag() { return below(2) != 0; }

    std::string finding() { return flag() ? "found" : ""; }
};

/// Returns nothing after the last combination.
std::optional<facts> combination(std::uint32_t number, bool is_etcd) {
    choices next{number};
    facts made;
    made.asked.has_peers = next.flag();
    made.asked.needs_all_members = next.flag();
    made.asked.follows = next.flag();
    // The marks lie in the store, so the first of its 17 states has none.
    const std::uint32_t store = next.below(17);
    made.store.exists = store != 0;
    choices marks{made.store.exists ? store - 1 : 0};
    made.store.has_history = marks.flag();
    made.store.was_quarantined = marks.flag();
    made.store.is_incomplete = marks.flag();
    made.store.has_met_data = marks.flag();
    made.migration.takeover = static_cast<takeover_state>(next.below(4));
    made.migration.bad_import = next.finding();
    if (is_etcd) {
        made.asked.is_ensemble = true;
        made.member = {
            .joins = next.flag(),
            .forces = next.flag(),
            .is_advertised = next.flag(),
            .clock_epoch = epoch{99},
            .state = static_cast<membership>(next.below(6)),
            .has_seen_election = next.flag(),
            .has_etcd_database = next.flag(),
            .was_reset = next.flag(),
            .conflict = next.finding(),
            .remains = next.finding(),
            .force_mark = next.finding()};
    } else {
        made.asked.is_ensemble = next.flag() || made.asked.has_peers;
        made.asked.may_autocreate = next.flag();
        made.store.has_initialize_file = next.flag();
        made.migration.unusable_takeover = next.finding();
        made.migration.minority_copy = next.finding();
        made.migration.minority_objection = next.finding();
        made.migration.foreign_data = next.finding();
    }
    return next.rest == 0 ? std::optional{made} : std::nullopt;
}

/// Returns the promise that the plan breaks; null if it keeps all.
const char* broken_promise(facts found, const plan& chosen) {
    static const member_facts none;
    const member_facts& member = found.member ? *found.member : none;
    const store_facts& store = found.store;
    const migration_facts& migration = found.migration;
    const bool has_sign_of_data =
        store.was_quarantined || store.has_met_data || member.joins || member.has_seen_election ||
        (!store.has_initialize_file &&
         (!migration.foreign_data.empty() || !found.asked.may_autocreate));
    const bool is_unusable = !migration.unusable_takeover.empty() ||
                             !migration.minority_objection.empty() || !member.conflict.empty() ||
                             !migration.bad_import.empty() || member.state == membership::importing;
    const bool may_begin = chosen.rules.may_found && chosen.rules.may_begin_empty;
    const bool has_other_files =
        !store.exists && (member.has_etcd_database || !member.remains.empty());
    const auto is = [&](auto... any) {
        return ((chosen.what == any) || ...);
    };
    if (has_sign_of_data && may_begin) {
        return "a sign of earlier data forbids an empty store";
    }
    if (is(action::bootstrap) && (!may_begin || store.has_history || has_other_files)) {
        return "only a server without any data bootstraps";
    }
    if (is_unusable && !is(action::refuse, action::follow, action::import)) {
        return "unusable data are not served";
    }
    if (is(action::import) &&
        (!member.has_etcd_database || (store.exists && member.state != membership::importing))) {
        return "an import replaces only an interrupted import";
    }
    if (is(action::wait, action::join) && !found.asked.is_ensemble) {
        return "a standalone server does not wait";
    }
    if (is(action::force) &&
        (member.forces ? !member.force_mark.empty() : member.state != membership::forcing)) {
        return "members are dropped only on a new request";
    }
    const bool is_ordinary = !is_unusable && !found.asked.follows && !member.forces &&
                             migration.takeover == takeover_state::none &&
                             member.state <= membership::settled;
    if (is_ordinary && store.has_history && !is(action::resume)) {
        return "a server with sound data resumes";
    }
    if (is_ordinary && !store.has_history && !has_sign_of_data && !has_other_files &&
        !is(action::bootstrap)) {
        return "a new server bootstraps";
    }
    found.store.has_history = store.exists;
    return plan_start(found).rules == chosen.rules ? nullptr : "a recovery changes no rule";
}

} // namespace

TEST_CASE("startup plan: every combination of facts keeps the promises", "[daemon][startup]") {
    std::set<reason> reasons;
    std::set<std::pair<action, reason>> explained;
    for (const bool is_etcd : {false, true}) {
        for (std::uint32_t number = 0; const auto found = combination(number, is_etcd); ++number) {
            const plan chosen = plan_start(*found);
            if (const char* const broken = broken_promise(*found, chosen)) {
                FAIL(broken << ": combination " << number << ", etcd " << is_etcd);
            }
            if (explained.insert({chosen.what, chosen.why}).second) {
                reasons.insert(chosen.why);
                CHECK_FALSE(explain(chosen, *found).empty());
            }
        }
    }
    CHECK(reasons.size() == static_cast<std::size_t>(reason::reset) + 1);
}

TEST_CASE("startup plan: an empty server waits where a standalone one refuses", "[startup]") {
    facts found;
    action with_peers = action::wait;
    std::string words;
    SECTION("after it has met data") {
        found.store.has_met_data = true;
        found.store.has_initialize_file = true;
        words = "met-data";
    }
    SECTION("beside the files of another system") {
        found.migration.foreign_data = words = "version-2 holds data";
    }
    SECTION("without db.autocreate") {
        found.asked.may_autocreate = false;
        with_peers = action::join;
        words = "db.autocreate=false";
    }
    SECTION("after a quarantine") {
        found.store.was_quarantined = true;
        with_peers = action::join;
        words = "set aside as damaged";
    }
    CHECK(plan_start(found).what == action::refuse);
    CHECK_THAT(explain(plan_start(found), found), Catch::Contains(words));
    found.asked = {true, true, found.asked.may_autocreate};
    CHECK(plan_start(found).what == with_peers);
    CHECK(plan_start(found).rules.may_found == (with_peers == action::wait));
}

TEST_CASE("startup plan: the remains of a member need a running cluster", "[startup]") {
    facts found;
    found.asked = {true, true};
    found.member.emplace().remains = "it has had data";
    CHECK(plan_start(found).what == action::join);
    found.member->state = membership::founder;
    CHECK(plan_start(found).what == action::refuse);
    found.member->state = membership::settled;
    found.member->has_seen_election = true;
    CHECK(plan_start(found).what == action::join);
    CHECK_FALSE(plan_start(found).rules.may_found);
}

} // namespace conclave::startup
