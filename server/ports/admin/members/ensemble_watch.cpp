#include "server/ports/admin/members/ensemble_watch.hpp"

#include "server/ports/admin/facts/values.hpp"

#include <algorithm>
#include <utility>

namespace conclave::admin {

void ensemble_watch::read_reports() {
    const auto hears_this_server = [this](const member_contact& of) {
        return std::ranges::find(of.last.heard, server_.self()) != of.last.heard.end();
    };
    for (const replica::heard_report& each : server_.reports().take_reports()) {
        const member_contact* const before = others_.find(each.from);
        const bool was_answered = before != nullptr && before->heard && !hears_this_server(*before);
        others_.learn(each);
        if (const member_contact* const sender = others_.find(each.from); sender && sender->heard) {
            server_.etcd().on_introduction(each.from, sender->last.etcd_member);
            server_.on_reported_disk(each.from, sender->last.is_impaired);
            is_report_due_ = is_report_due_ || (!hears_this_server(*sender) && !was_answered);
        }
    }
}

bool ensemble_watch::needs_early_report() {
    read_reports();
    const bool serves = server_.current_availability() == replica::availability::serving;
    const bool has_begun = !std::exchange(has_served_, has_served_ || serves) && serves;
    return std::exchange(is_report_due_, false) || has_begun;
}

void ensemble_watch::collect(replica::instant now) {
    read_reports();
    others_.follow(links_ ? links_() : std::vector<link_facts>{}, now);
    others_.forget_old_clients(now.monotonic, [this](session_id id) { // /v1/why/sessions names them
        const auto& ended = server_.zookeeper().observed().ended();
        return server_.zookeeper().sessions().find(id) != nullptr ||
               std::ranges::find(ended, id, &zookeeper::ended_session::id) != ended.end();
    });
}

/// A few clients for each report; all of them within half a minute.
std::vector<client_report> ensemble_watch::next_clients() {
    constexpr std::size_t report_count = 60;
    constexpr std::size_t count_min = 32;
    constexpr std::size_t count_max = member_directory::client_count_max / report_count;
    if (next_told_ >= told_in_turn_.size()) {
        told_in_turn_ = server_.zookeeper().connection_ids();
        next_told_ = 0;
    }
    const std::size_t count =
        std::clamp(told_in_turn_.size() / report_count + 1, count_min, count_max);
    std::vector<client_report> clients;
    for (; next_told_ < told_in_turn_.size() && clients.size() < count; ++next_told_) {
        const zookeeper::connection* const each =
            server_.zookeeper().find_connection(told_in_turn_[next_told_]);
        if (each != nullptr && each->phase == zookeeper::connection_phase::established) {
            clients.push_back({each->session, address(each->peer).substr(1)});
        }
    }
    return clients;
}

std::vector<follower_report>
ensemble_watch::followers_in(const replica::ensemble_status& known, replica::time_point now) const {
    std::vector<follower_report> followers;
    for (const replica::member_status& each : known.members) {
        if (each.follower) {
            // A follower that has just attached again has acknowledged nothing yet.
            const zxid held = std::max(each.follower->acknowledged, each.follower->applied);
            followers.push_back(
                {each.id,
                 lag_of(held, known.last_logged),
                 committed_.behind_ms(held, now),
                 each.follower->acknowledge_ms,
                 each.follower->round_trip_ms}
            );
        }
    }
    return followers;
}

void ensemble_watch::report(replica::instant now, std::vector<busy_client> busiest) {
    collect(now);
    const replica::ensemble_status known = server_.current_ensemble_status();
    if (known.is_alone) {
        return;
    }
    committed_.note(known.committed, now.monotonic);
    const core::status status = server_.current_status(now);
    member_report own;
    own.role = known.role;
    own.leader = known.leader;
    own.promised = known.promised_epoch;
    own.logged = known.last_logged;
    own.applied = status.last_applied;
    own.is_impaired = status.writes_refused;
    own.is_witness = server_.is_witness();
    own.started_wall_ms = now.wall_ms - status.uptime_ms;
    own.connection_count = status.connection_count;
    own.etcd_member = own.is_witness ? bytes{} : server_.etcd().introduction();
    own.fitness = fitness_of(known, status.input_stall);
    own.console = console_;
    own.version = version_;
    own.followers = followers_in(known, now.monotonic);
    own.clients = next_clients();
    own.busiest = std::move(busiest);
    for (const replica::member_status& each : known.members) {
        const member_contact* const contact = others_.find(each.id);
        if (contact != nullptr && contact->is_heard(now.monotonic)) {
            own.heard.push_back(each.id);
        }
    }
    server_.reports().report(encode(own), now);
}

ensemble_facts ensemble_watch::facts_now(replica::instant now) const {
    const core::status status = server_.current_status(now);
    ensemble_facts facts;
    facts.known = server_.current_ensemble_status();
    if (!facts.known.members.empty()) { // a replica has none before its start
        facts.members = server_.members();
    }
    facts.refuses_writes = status.writes_refused;
    facts.is_witness = server_.is_witness();
    facts.uptime_ms = status.uptime_ms;
    facts.now = now;
    facts.disks = server_.reports().disks();
    facts.alarms.exceeds_quota = server_.etcd().quota().has_alarm();
    for (const kv::alarm_member& each : server_.etcd().keys().alarms()) {
        facts.alarms.no_space |= each.alarm == kv::alarm_type::no_space;
        facts.alarms.corrupt |= each.alarm == kv::alarm_type::corrupt;
    }
    facts.input_stall = status.input_stall;
    facts.order_lag = server_.etcd().order_lag();
    facts.has_found_damage = scrub_ && scrub_().damage_count != 0;
    facts.is_only_copy_damaged = server_.etcd().maintenance().has_damage();
    facts.has_been_ready = has_been_ready_;
    facts.do_others_have_leader = std::ranges::any_of(facts.known.members, [&](const auto& each) {
        const member_contact* const other = others_.find(each.id);
        return other != nullptr && other->is_heard(now.monotonic) &&
               other->last.leader != server_id{} &&
               facts.known.available == replica::availability::catching_up;
    });
    const member_contact* const leader = others_.find(facts.known.leader);
    if (facts.known.role == zab::role::leading) {
        facts.followers = followers_in(facts.known, now.monotonic);
        facts.followers_at = now.monotonic;
    } else if (leader != nullptr && leader->heard && leader->last.role == zab::role::leading) {
        facts.followers = leader->last.followers;
        facts.followers_at = *leader->heard;
    }
    return facts;
}

ensemble_view ensemble_watch::assess(replica::instant now) {
    collect(now);
    ensemble_facts facts = facts_now(now);
    ensemble_view seen;
    seen.members = conditions_of(facts, others_);
    seen.health = health_of(facts, seen.members);
    seen.known = std::move(facts.known);
    seen.applied = server_.last_applied();
    has_been_ready_ |= seen.health.is_ready();
    return seen;
}

ensemble_view ensemble_watch::look(replica::instant now) {
    ensemble_view seen = assess(now);
    if (!server_.is_new()) {
        for (member_condition& each : seen.members) {
            const auto published =
                server_.etcd().keys().find_member(server_.etcd().number_of(each.id));
            each.name = published ? published->name.value : bytes_view{};
        }
    }
    return seen;
}

} // namespace conclave::admin
