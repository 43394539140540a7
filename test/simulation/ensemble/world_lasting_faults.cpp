/// Makes servers sick, and heals them at the end of the liveness mode.
#include "test/simulation/ensemble/world.hpp"

namespace conclave::ensemble {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

void world::inflict(server& victim, lasting_fault what) {
    const std::string_view name = lasting_fault_names.at(static_cast<std::size_t>(what));
    journal_.note('s', victim.id.value, "gets a lasting fault: {}", name);
    inflicted_ += fmt::format(" [{}: {}]", victim.id.value, name);
    machine_faults& faults = victim.faults;
    switch (what) {
    case lasting_fault::dead:
        faults.is_dead = true;
        return victim.is_running() ? stop(victim, fault_random_.chance(0.5)) : void();
    case lasting_fault::hung_log:
        faults.is_log_hung = true;
        return;
    case lasting_fault::slow_log:
        faults.sync_takes = fault_random_.between(milliseconds{200}, seconds{6});
        return;
    case lasting_fault::hung_checkpoint:
        faults.is_checkpoint_hung = true;
        return;
    case lasting_fault::full_log:
        faults.is_log_hung = true;
        [[fallthrough]];
    case lasting_fault::full_disk:
        faults.is_full = true;
        return victim.is_running() ? set_disk_full(victim, true) : void();
    case lasting_fault::corrupt_checkpoint:
        return static_cast<void>(try_damage(victim));
    case lasting_fault::one_way_links:
    case lasting_fault::missing_links:
        return cut_links_of(victim, what == lasting_fault::one_way_links);
    case lasting_fault::lossy_links:
        faults.loss = 0.05 + 0.45 * fault_random_.fraction();
        return;
    case lasting_fault::slow_catch_up:
        if (victim.is_running()) {
            crash(victim);
        }
        [[fallthrough]];
    case lasting_fault::slow_links:
        faults.byte_takes = fault_random_.between(microseconds{20}, microseconds{500});
        return;
    case lasting_fault::starved:
        if (!std::exchange(faults.is_starved, true)) {
            starve(victim, fault_random_.between(milliseconds{100}, seconds{3}));
        }
    }
}

/// The links answer promptly, so nothing but their bandwidth is wrong.
void world::flood_narrow_links(server& victim) {
    journal_.note('s', victim.id.value, "gets narrow links, and the clients flood");
    inflicted_ += fmt::format(" [{}: narrow links under a flood]", victim.id.value);
    victim.faults.byte_takes = nanoseconds{seconds{1}} / plan_.narrow_rate;
    keys_.flood(3 * plan_.narrow_rate / 2);
}

void world::cut_links_of(const server& victim, bool is_one_way) {
    const bool is_deaf = fault_random_.chance(0.5);
    const bool is_noticed = !is_one_way && fault_random_.chance(0.5);
    for (const auto& [other, each] : servers_) {
        if (other == victim.id || fault_random_.chance(0.4)) {
            continue;
        }
        if (!is_one_way || is_deaf) {
            cut_.insert({other, victim.id});
        }
        if (!is_one_way || !is_deaf) {
            cut_.insert({victim.id, other});
        }
        if (is_noticed) {
            break_link(victim.id, other, zab::link_loss::silent);
        }
    }
}

/// The process runs for a twentieth of the time.
void world::starve(server& victim, nanoseconds pause_max) {
    if (!victim.faults.is_starved) {
        return;
    }
    const nanoseconds pause = fault_random_.between(pause_max / 4, pause_max);
    victim.paused_until = std::max(victim.paused_until, events_.now() + pause);
    events_.after(pause, [this, &victim] { resume(victim); });
    events_.after(pause + pause / 19, [this, &victim, pause_max] { starve(victim, pause_max); });
}

/// TCP doubles its timeout with each further loss of a frame.
nanoseconds world::retransmission_delay(const server& from, const server& to) {
    const double loss = std::max(from.faults.loss, to.faults.loss);
    nanoseconds delay{};
    while (loss > 0 && delay < seconds{5} && network_random_.chance(loss)) {
        delay = 2 * delay + milliseconds{200};
    }
    return delay;
}

void world::complete_later(bool is_hung, nanoseconds takes, std::function<void()> what) {
    is_hung ? hung_operations_.push_back(std::move(what)) : events_.after(takes, std::move(what));
}

void world::end_lasting_faults() {
    keys_.flood(0);
    for (const auto& [ends, each] : links_) {
        for (const auto& [id, end] : each.ends) {
            late_frames_until_ = std::max(late_frames_until_, end.newest_arrival);
        }
    }
    for (const auto& [id, each] : servers_) {
        if (std::exchange(each->faults, {}).is_full && each->is_running()) {
            events_.after({}, [this, &one = *each] {
                return one.is_running() ? set_disk_full(one, false) : void();
            });
        }
    }
    for (std::function<void()>& each : std::exchange(hung_operations_, {})) {
        events_.after({}, std::move(each));
    }
    heal_everything();
}

} // namespace conclave::ensemble
