#include "test/simulation/operator/machines.hpp"

#include "server/daemon/startup/plan.hpp"
#include "test/simulation/seed_runner.hpp"
#include "test/support/replica_ensemble.hpp"

#include <algorithm>
#include <stdexcept>

namespace conclave::operating {

bool machine::has_entries() const {
    const auto is_history = [](const zab::log_record& each) {
        return each.type == zab::record_type::entry || each.type == zab::record_type::base;
    };
    return std::ranges::any_of(disk.log, is_history) ||
           (running && running->server().members().version() != zxid{});
}

machines::machines(std::uint32_t count, core::settings configured, ensemble::random_source random)
    : configured_(std::move(configured)), random_(random) {
    for (std::uint32_t id = 1; id <= count; ++id) {
        all_[id].listed_count = count;
        replace_disk(id);
    }
}

void machines::start(std::uint32_t id) {
    machine& at = all_.at(id);
    ++at.start_count;
    core::settings own = configured_;
    own.self = server_id{id};
    own.storage = at.storage;
    own.boot = random_.next();
    std::ranges::generate(own.fresh_password_key, [&] {
        return static_cast<char>(random_.next());
    });
    for (std::uint32_t each = 1; each <= at.listed_count; ++each) {
        zab::member& line = own.ensemble.members.emplace_back();
        line.id = server_id{each};
        line.address = test::replica_ensemble::address_of(each);
    }
    own.ensemble = at.declared.value_or(own.ensemble);

    startup::facts found;
    found.asked.is_ensemble = at.listed_count != 0;
    found.asked.has_peers = own.ensemble.members.size() > 1;
    found.asked.needs_all_members = own.needs_all_members;
    found.store.has_history = at.has_entries();
    found.store.has_met_data = at.has_met_data_file;
    found.store.exists = !at.disk.log.empty() || at.has_met_data_file;
    const startup::plan chosen = startup::plan_start(found);
    if (chosen.what != startup::action::refuse) {
        chosen.rules.apply_to(own);
        at.running = std::make_unique<test::replica_driver>(at.disk, own, start_time_);
    }
}

void machines::kill(std::uint32_t id) {
    all_.at(id).running.reset();
    for (const auto& [other, each] : all_) {
        unlink(id, other);
    }
}

void machines::declare(std::uint32_t id, const zab::membership& listed) {
    machine& at = all_.at(id);
    if (std::exchange(at.declared, listed) == listed || !at.running) {
        return;
    }
    if (at.running->server().members().version() == zxid{}) { // as the daemon does
        kill(id);
        return start(id);
    }
    at.running->server().declare_members(listed, at.running->now());
}

void machines::replace_disk(std::uint32_t id) {
    kill(id);
    all_.at(id).disk = {};
    all_.at(id).has_met_data_file = false;
    all_.at(id).vote_at_meeting.reset();
    all_.at(id).storage = {random_.next(), random_.next()};
}

void machines::step() {
    constexpr std::chrono::milliseconds step_time{20};
    start_time_.wall_ms += step_time.count();
    for (auto& [id, each] : all_) {
        for (const auto& [other, unused] : all_) {
            review_link(id, other);
        }
    }
    deliver_frames();
    for (auto& [id, each] : all_) {
        if (!each.running) {
            continue;
        }
        each.running->hold_log = random_.chance(each.running->hold_log ? 0.85 : 0.1);
        each.running->advance(step_time);
        check_vote(each);
        send_frames(id);
        if (each.running->server().needs_restart()) {
            each.running->server().quarantine().empty() ? kill(id) : replace_disk(id);
            start(id);
        }
    }
}

bool machines::dials(std::uint32_t from, std::uint32_t to) {
    const machine& own = all_.at(from);
    const machine& other = all_.at(to);
    const bool is_listed =
        own.declared ? own.declared->find(server_id{to}) != nullptr : to <= own.listed_count;
    return own.listed_count != 0 && other.listed_count != 0 && !own.is_cut_off &&
           !other.is_cut_off &&
           (is_listed || own.running->server().members().find(server_id{to}) != nullptr);
}

void machines::review_link(std::uint32_t from, std::uint32_t to) {
    test::replica_driver* const dialer = all_.at(from).running.get();
    test::replica_driver* const other = all_.at(to).running.get();
    if (from == to || dialer == nullptr || other == nullptr) {
        return;
    }
    const std::optional<cluster_id> own = dialer->server().cluster();
    if (own && other->server().cluster().value_or(*own) != *own) {
        unlink(from, to);
        if (dials(from, to) && random_.chance(0.1)) {
            refuse(from, to, true);
            refuse(to, from, false);
        }
    } else if (!links_.contains({from, to}) && dials(from, to) && random_.chance(0.1)) {
        links_[{from, to}];
        links_[{to, from}];
        introduce(to, from);
        introduce(from, to);
    }
}

void machines::introduce(std::uint32_t id, std::uint32_t to) {
    machine& at = all_.at(to);
    core::server& server = at.running->server();
    if (all_.at(id).running->server().cluster()) {
        at.has_met_data_file |= server.meet_data();
        if (!at.vote_at_meeting && !at.has_entries()) {
            at.vote_at_meeting = server.election().own_vote.to;
        }
    }
    server.on_link_up(server_id{id}, at.running->now());
}

void machines::refuse(std::uint32_t id, std::uint32_t peer, bool has_dialed) {
    replica::link_refusal why;
    why.is_member = has_dialed;
    why.is_other_ensemble = true;
    why.sentence = "there are two ensembles";
    why.standing = all_.at(peer).running->server().standing_towards(server_id{id});
    test::replica_driver& at = *all_.at(id).running;
    at.server().on_link_refused(server_id{peer}, std::move(why), at.now());
}

/// O9: an empty server that has ever met data votes for no empty candidate.
void machines::check_vote(const machine& of) {
    if (!of.vote_at_meeting || of.has_entries()) {
        return;
    }
    const zab::promise vote = of.running->server().election().own_vote;
    if (vote.to <= *of.vote_at_meeting) {
        return;
    }
    const machine& candidate = all_.at(vote.candidate.value);
    if (candidate.running && !candidate.has_entries() &&
        candidate.running->server().election().own_vote == vote) {
        throw std::runtime_error{"O9: a server that has met data votes for an empty store"};
    }
}

void machines::unlink(std::uint32_t one, std::uint32_t other) {
    for (const auto& [from, to] : {std::pair{one, other}, std::pair{other, one}}) {
        test::replica_driver* const end = all_.at(from).running.get();
        if (links_.erase({from, to}) != 0 && end != nullptr) {
            end->server().on_link_down(server_id{to}, zab::link_loss::refused, end->now());
        }
    }
}

void machines::send_frames(std::uint32_t from) {
    for (replica::peer_output& each : all_.at(from).running->take_peer_frames()) {
        if (const auto link = links_.find({from, each.to.value}); link != links_.end()) {
            link->second.push_back(std::move(each.frame));
        }
    }
}

void machines::deliver_frames() {
    for (auto& [ends, frames] : links_) {
        const machine& to = all_.at(ends.second);
        if (to.is_cut_off || all_.at(ends.first).is_cut_off || random_.chance(0.2)) {
            continue;
        }
        for (const bytes& each : std::exchange(frames, {})) {
            simulation::trace_frame(ends.first, ends.second, each);
            const bool is_message =
                to.running->server().on_peer_frame(server_id{ends.first}, each, to.running->now());
            CONCLAVE_ASSERT(is_message);
        }
    }
}

} // namespace conclave::operating
