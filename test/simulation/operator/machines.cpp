#include "test/simulation/operator/machines.hpp"

#include "test/simulation/seed_runner.hpp"
#include "test/support/replica_ensemble.hpp"

#include <algorithm>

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
    at.running = std::make_unique<test::replica_driver>(at.disk, own);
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
    all_.at(id).storage = {random_.next(), random_.next()};
}

void machines::step() {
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
        each.running->advance(std::chrono::milliseconds{20});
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
    } else if (!links_.contains({from, to}) && dials(from, to) && random_.chance(0.1)) {
        links_[{from, to}];
        links_[{to, from}];
        dialer->server().on_link_up(server_id{to}, dialer->now());
        other->server().on_link_up(server_id{from}, other->now());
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
