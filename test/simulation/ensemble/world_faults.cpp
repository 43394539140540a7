/// What goes wrong (zab 7.2).
#include "test/simulation/ensemble/world.hpp"

#include <algorithm>
#include <utility>

namespace conclave::ensemble {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

server& world::any_server() {
    auto at = servers_.begin();
    std::advance(at, static_cast<std::ptrdiff_t>(fault_random_.below(servers_.size())));
    return *at->second;
}

server* world::leading() {
    for (const auto& [id, each] : servers_) {
        if (each->is_running() && each->running->is_leading()) {
            return each.get();
        }
    }
    return nullptr;
}

void world::crash(server& victim) {
    ++reached_.crashes;
    stop(victim, fault_random_.chance(0.5));
    events_.after(fault_random_.between(milliseconds{1}, seconds{3}), [this, &victim] {
        if (!victim.is_running()) {
            start(victim);
        }
    });
}

void world::crash_one() {
    if (server& victim = any_server(); victim.is_running()) {
        crash(victim);
    }
}

void world::crash_leader() {
    if (server* const victim = leading(); victim != nullptr) {
        ++reached_.leader_crashes;
        crash(*victim);
    }
}

void world::crash_all() {
    ++reached_.power_losses;
    for (const auto& [id, each] : servers_) {
        if (!each->is_running()) {
            continue;
        }
        server& victim = *each;
        stop(victim, true);
        events_.after(fault_random_.between(milliseconds{1}, milliseconds{500}), [this, &victim] {
            if (!victim.is_running()) {
                start(victim);
            }
        });
    }
}

void world::partition() {
    ++reached_.partitions;
    const std::uint64_t kind = fault_random_.below(7);
    server* const leader = leading();
    const server_id lone =
        leader != nullptr && fault_random_.chance(0.5) ? leader->id : any_server().id;
    const bool is_one_way = fault_random_.chance(0.25);
    reached_.one_way_partitions += is_one_way ? 1 : 0;
    const auto is_cut = [&](server_id one, server_id other) {
        switch (kind) {
        case 0:
        case 1: // one alone
            return one == lone || (other == lone && !is_one_way);
        case 2: // halves
            return one.value % 2 != other.value % 2 && (!is_one_way || one.value % 2 == 0);
        case 3: // a chain
            return (one.value > other.value ? one.value - other.value : other.value - one.value) >
                   1;
        case 4: // a hub
            return one != lone && other != lone;
        case 5: // one link
            return (one == lone || other == lone) && one.value + other.value == 2 * lone.value + 1;
        default:
            return fault_random_.chance(0.3);
        }
    };
    for (const auto& [one, first] : servers_) {
        for (const auto& [other, second] : servers_) {
            if (one != other && is_cut(one, other)) {
                cut_.insert({one, other});
            }
        }
    }
    journal_.note('n', kind, "partition: {} of {}", cut_.size(), lone.value);
    if (fault_random_.chance(0.5)) { // else nobody notices but by the silence
        for (const auto& [one, other] : cut_) {
            break_link(one, other, zab::link_loss::silent);
        }
    }
    const bool is_flapping = fault_random_.chance(0.2);
    events_.after(
        is_flapping ? fault_random_.between(milliseconds{300}, milliseconds{1500})
                    : fault_random_.between(milliseconds{50}, seconds{5}),
        [this, is_flapping] {
            heal();
            if (is_flapping && !is_healing_) {
                partition();
            }
        }
    );
}

/// A server is cut off so briefly that it keeps its clients, and comes back to another leader.
void world::miss_transfer() {
    const server_id lone = any_server().id;
    journal_.note('n', lone.value, "is cut off until the leader has changed");
    for (const auto& [other, each] : servers_) {
        if (other != lone) {
            cut_.insert({{lone, other}, {other, lone}});
            break_link(lone, other, zab::link_loss::silent);
        }
    }
    events_.after(milliseconds{600}, [this] {
        if (!is_healing_) {
            transfer_one();
            events_.after(milliseconds{50}, [this] { heal(); });
        }
    });
}

void world::heal() {
    journal_.note('n', 0, "partition heals");
    for (const auto& [one, other] : std::exchange(cut_, {})) {
        if (fault_random_.chance(0.5)) {
            break_link(one, other, zab::link_loss::silent);
        } else {
            release_held(one, other);
        }
        events_.after(
            fault_random_.between(milliseconds{1}, milliseconds{100}),
            [this, one = one, other = other] { dial(one, other); }
        );
    }
}

void world::pause_one() {
    server* const leader = leading();
    server& victim = leader != nullptr && fault_random_.chance(0.4) ? *leader : any_server();
    if (!victim.is_running()) {
        return;
    }
    ++reached_.pauses;
    reached_.leader_pauses += &victim == leader ? 1 : 0;
    victim.paused_until = events_.now() + (fault_random_.chance(0.7)
                                               ? fault_random_.between(milliseconds{1}, seconds{2})
                                               : fault_random_.between(seconds{2}, seconds{15}));
    journal_.note('s', victim.id.value, "is paused");
    events_.after(victim.paused_until - events_.now(), [this, &victim, boot = victim.boot] {
        if (victim.boot == boot) {
            journal_.note('s', victim.id.value, "goes on");
            resume(victim);
        }
    });
}

void world::transfer_one() {
    server* const leader = leading();
    if (leader == nullptr || servers_.size() < 2) {
        return;
    }
    ++reached_.transfers;
    stop_in_order(*leader);
}

void world::stop_one() {
    if (server& victim = any_server(); victim.is_running()) {
        stop_in_order(victim);
    }
}

/// As by SIGTERM. Clients that still wait after a while are cut off.
void world::stop_in_order(server& victim) {
    journal_.note('s', victim.id.value, "begins to stop");
    input(victim, [this, &victim](core::server& here) {
        victim.is_stopping = true;
        here.begin_stop(clock_of(victim));
    });
    events_.after(
        fault_random_.between(milliseconds{50}, seconds{1}),
        [this, &victim, boot = victim.boot] {
            if (victim.boot == boot) {
                crash(victim);
            }
        }
    );
}

void world::fill_disk() {
    server& victim = any_server();
    if (!victim.is_running()) {
        return;
    }
    ++reached_.full_disks;
    journal_.note('s', victim.id.value, "has a full disk");
    set_disk_full(victim, true);
    events_.after(
        fault_random_.between(milliseconds{50}, seconds{4}),
        [this, &victim, boot = victim.boot] {
            if (victim.boot == boot && !victim.faults.is_full) {
                journal_.note('s', victim.id.value, "has room again");
                set_disk_full(victim, false);
            }
        }
    );
}

void world::set_disk_full(server& of, bool is_full) {
    input(of, [&of, is_full](core::server& here) {
        of.has_full_disk = is_full;
        of.had_full_disk = true;
        here.refuse_writes(is_full);
    });
}

/// Nothing gets through between a client and its server for a while.
void world::cut_client() {
    const client& of = *clients_[fault_random_.below(clients_.size())];
    if (!of.connection()) {
        return;
    }
    const connection_number which = *of.connection();
    connections_.at(which).is_cut = true;
    events_.after(fault_random_.between(milliseconds{10}, seconds{8}), [this, which] {
        release_held(which);
    });
}

void world::checkpoint_one() {
    server& of = any_server();
    if (of.is_running()) {
        input(of, [this, &of](core::server& here) { here.request_checkpoint(clock_of(of)); });
    }
}

/// A virtual machine was moved, or its wall clock was set.
void world::clock_jump() {
    server& of = any_server();
    if (fault_random_.chance(0.5)) {
        set_wall_clock(of);
    } else {
        of.clock_ahead += fault_random_.between(milliseconds{1}, seconds{3});
    }
    of.armed_for = nanoseconds::max();
    if (of.is_running()) {
        arm(of);
    }
}

/// Everybody else has everything that is committed, every vote is that of the disk that is there
/// now, and no log knows of members to come: one disk more may be lost.
bool world::may_lose(const server& victim) const {
    const zab::membership_state& members = history_.members();
    const auto keeps = [&](const zab::member& each) {
        const server& of = *servers_.at(each.id);
        return of.storage == each.storage && !of.damaged_row &&
               of.log.image().holds(history_.newest());
    };
    const bool all_keep = std::ranges::all_of(members.stable.members, [&](const zab::member& each) {
        return !each.is_voter || each.id == victim.id || keeps(each);
    });
    // On a disk, in the memory of a leader, or soon, by one that has slept and counts on everybody.
    const bool is_changing =
        members.is_joint || std::ranges::any_of(servers_, [&](const auto& each) {
            const server& of = *each.second;
            return of.log.image().proposes_members_behind(history_.newest().at) ||
                   events_.now() < of.paused_until || !of.inbox.empty() ||
                   (of.is_running() && of.running->current_ensemble_status().is_joint);
        });
    // What it has acknowledged may be committed by now, with nobody the wiser yet.
    const bool may_be_committed = victim.log.image().end().at > history_.newest().at;
    return all_keep && !is_changing && !may_be_committed &&
           members.stable.is_quorum([&](const zab::member& each) { return each.id != victim.id; });
}

void world::wipe_one() {
    server& victim = any_server();
    if (victim.is_running()) {
        stop(victim, true);
    }
    constexpr int attempts = 30;
    replace_disk(victim, attempts);
}

/// Its peers have missed it by then, so that no membership is decided on the strength of what it
/// had. If the others cannot do without that for long, the old disk stays.
void world::replace_disk(server& victim, int attempts) {
    events_.after(fault_random_.between(milliseconds{21}, milliseconds{100}), [=, this, &victim] {
        if (victim.is_running()) {
            return;
        }
        const bool is_lost = !is_healing_ && history_.entry_count() > 0 && may_lose(victim);
        if (!is_lost && !is_healing_ && attempts > 1) {
            return replace_disk(victim, attempts - 1);
        }
        if (is_lost) {
            empty_disk(victim);
        }
        start(victim);
    });
}

void world::empty_disk(server& of) {
    ++reached_.disks_wiped;
    journal_.note('s', of.id.value, "gets an empty disk");
    of.log = {};
    of.tables = {};
    of.to_install.reset();
    of.damaged_row.reset();
    of.applied_seen = {};
    of.may_found = false;
    of.storage.high += 1;
}

} // namespace conclave::ensemble
