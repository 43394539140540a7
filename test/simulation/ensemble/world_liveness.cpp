/// The liveness mode (zab 7.5): a majority stays healthy, the faults of all other servers are
/// permanent, and every client must make progress meanwhile (I46).
#include "test/simulation/ensemble/world.hpp"

#include <algorithm>

namespace conclave::ensemble {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr seconds onset_time{5};
constexpr std::uint32_t pinging_client = 0;
constexpr std::uint32_t dying_client = 1;

} // namespace

void world::run_for(nanoseconds duration) {
    for (const nanoseconds end = events_.now() + duration; events_.now() < end && step();) {
    }
}

/// Any majority can be the healthy one only if every disk has its vote.
void world::await_full_health() {
    const auto is_healthy = [this](const auto& each) {
        const server& one = *each.second;
        const zab::membership_state& members = history_.members();
        return one.is_running() && !one.is_stopping && !one.damaged_row &&
               one.running->is_serving() && !members.is_joint &&
               (!members.is_voter(one.id) || members.find(one.id)->storage == one.storage);
    };
    const nanoseconds deadline = events_.now() + seconds{60};
    do {
        if (events_.now() > deadline) {
            violated("I41: not all servers serve although all is well:{}", describe());
        }
        run_for(seconds{2});
    } while (!std::ranges::all_of(servers_, is_healthy));
}

/// @return the time within which each client must make progress
nanoseconds world::begin_lasting_faults() {
    std::set<server_id> sick;
    if (const server* leader = leading(); leader != nullptr && fault_random_.chance(0.6)) {
        sick.insert(leader->id);
    }
    const server* const flooded = plan_.narrow_rate != 0 ? leading() : nullptr;
    if (flooded != nullptr) {
        sick.insert(flooded->id);
    }
    while (sick.size() < plan_.voters / 2) {
        sick.insert(server_id{1 + static_cast<std::uint32_t>(fault_random_.below(plan_.voters))});
    }
    const auto soon = [this](auto what) {
        events_.after(fault_random_.between({}, onset_time), what);
    };
    journal_.note(
        'n',
        0,
        "lasting faults begin: majority_sync_ms={} log_room={} narrow_rate={}",
        plan_.majority_sync / milliseconds{1},
        plan_.drawn.log_room,
        plan_.narrow_rate
    );
    nanoseconds bound = seconds{30} + 20 * plan_.majority_sync;
    for (const auto& [id, each] : servers_) {
        server& one = *each;
        if (!sick.contains(id) && id.value <= plan_.voters) {
            one.faults.sync_takes = fault_random_.chance(0.8) ? plan_.majority_sync : nanoseconds{};
            continue;
        }
        if (&one == flooded) {
            soon([this, &one] { flood_narrow_links(one); });
            continue;
        }
        for (std::uint64_t count = 1 + fault_random_.below(2); count > 0; --count) {
            const auto what = static_cast<lasting_fault>(fault_random_.below(lasting_fault_count));
            // A checkpoint begins within its interval, and is overdue some time after that.
            bound += what == lasting_fault::hung_checkpoint ? seconds{10} : seconds{};
            soon([this, &one, what] { inflict(one, what); });
        }
    }
    // A member of the majority must be repaired without the vote of any sick server.
    if (server& victim = any_server(); fault_random_.chance(0.25)) {
        soon([this, &victim] { inflict(victim, lasting_fault::corrupt_checkpoint); });
        bound += seconds{10};
    }
    return bound;
}

/// Runs until `check` throws no violation, which must be within `bound`.
void world::await(nanoseconds bound, const std::function<void()>& check) {
    for (const nanoseconds deadline = events_.now() + bound;;) {
        run_for(seconds{1});
        try {
            return check();
        } catch (const violation& found) {
            if (events_.now() >= deadline) {
                violated(
                    "{} within {} s; faults:{}{}",
                    found.what(),
                    bound / seconds{1},
                    inflicted_,
                    describe()
                );
            }
        }
    }
}

void world::check_liveness() {
    await_full_health();
    clients_[pinging_client]->stop_asking();
    const nanoseconds bound = begin_lasting_faults();
    run_for(onset_time);

    const session_id dead = clients_[dying_client]->session();
    clients_[dying_client]->set_frozen(true);
    const std::vector<std::int64_t> dead_leases = keys_.abandon_leases();
    check_progress(bound);
    const std::uint64_t leader_count = reached_.leaders;
    for (const nanoseconds end = events_.now() + bound; events_.now() < end;) {
        check_progress(bound);
    }
    if (reached_.leaders - leader_count > plan_.voters) {
        violated("I46: leadership keeps changing; faults:{}{}", inflicted_, describe());
    }
    await(bound, [&] {
        const session_life* const life = history_.session(dead);
        if (life != nullptr && life->closed == zxid{}) {
            violated("I46: the session of a dead client does not expire");
        }
        keys_.check_expired(dead_leases);
    });
    clients_[dying_client]->set_frozen(false);
    end_lasting_faults();
}

void world::check_progress(nanoseconds bound) {
    journal_.note('n', 0, "progress is awaited from now on");
    const zxid committed = history_.newest().at;
    const key_world::progress_mark keys_before = keys_.mark_progress();
    await(bound, [&] {
        for (std::uint32_t number = 0; number < clients_.size(); ++number) {
            const client& each = *clients_[number];
            // The events of its watches precede any reply that shows their change (I28).
            if (number != dying_client && each.newest_seen() < committed) {
                violated("I46: the reads of {} do not become current", each.describe());
            }
            if (number > dying_client && each.newest_write() <= committed) {
                violated("I46: no write of {} commits", each.describe());
            }
        }
        keys_.check_progress(keys_before);
    });
}

} // namespace conclave::ensemble
