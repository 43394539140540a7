/// Rows of a checkpoint are damaged. The store turns each read of one into an exception.
#include "server/core/replica/history_row.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "test/simulation/ensemble/world.hpp"

#include <algorithm>

namespace conclave::ensemble {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

struct damage_met : rows::corrupt_state {
    explicit damage_met(server& of) : corrupt_state{std::string{damage_text}}, by(&of) {}

    server* by;
};

} // namespace

bool world::step() {
    try {
        return events_.step();
    } catch (const damage_met& found) {
        restart_as_witness(*found.by);
        return true;
    }
}

/// One voter must keep a sound state that the logs of the others continue.
bool world::may_damage(const server& victim) const {
    if (!inflicted_.empty()) { // a healthy majority has a second member
        return std::ranges::none_of(servers_, [](const auto& each) {
            return each.second->damaged_row.has_value();
        });
    }
    const zab::membership_state& members = history_.members();
    const auto is_sound = [&](const zab::member& each) {
        const server& of = *servers_.at(each.id);
        return each.is_voter && each.id != victim.id && !of.damaged_row &&
               of.storage == each.storage && of.log.image().holds(history_.newest());
    };
    const auto sound_count = std::ranges::count_if(members.stable.members, is_sound);
    return history_.entry_count() > 0 && !victim.damaged_row &&
           sound_count >= (plan_.is_log_short ? plan_.voters - 1 : 1);
}

bool world::try_damage(server& victim) {
    std::vector<row_name> stored;
    if (may_damage(victim)) {
        for (const rows::table in : rows::all_tables) {
            victim.tables.scan(in, {}, [&](bytes_view key, bytes_view /*value*/) {
                stored.emplace_back(in, key);
                return true;
            });
        }
    }
    if (stored.empty()) {
        return false;
    }
    ++reached_.rows_damaged;
    victim.damaged_row = stored.at(fault_random_.below(stored.size()));
    journal_.note('s', victim.id.value, "has a damaged row");
    victim.tables.on_read = [&victim](rows::table in, bytes_view key) {
        if (victim.damaged_row == row_name{in, key}) {
            throw damage_met{victim};
        }
    };
    scrub_later(victim);
    return true;
}

void world::damage_one() {
    if (!try_damage(any_server())) {
        return;
    }
    // A vote is needed only while another one is missing.
    if (server& other = any_server(); other.is_running() && fault_random_.chance(0.5)) {
        crash(other);
    }
}

void world::scrub_later(server& of) {
    const auto scrub = [this, &of, storage = of.storage] {
        if (!of.damaged_row || of.storage != storage) {
            return;
        }
        scrub_later(of);
        if (of.is_running() && !of.is_witness) {
            meet_damage(of);
        }
    };
    events_.after(fault_random_.between(milliseconds{100}, seconds{3}), scrub);
}

void world::meet_damage(server& of) {
    throw damage_met{of};
}

void world::restart_as_witness(server& of) {
    journal_.note('s', of.id.value, "meets its damage");
    if (of.running != nullptr) {
        stop(of, false);
    }
    of.boot = 0;
    events_.after(disk_random_.between(milliseconds{1}, milliseconds{100}), [this, &of] {
        if (of.is_running()) {
            return;
        }
        install_snapshot(of);
        if (!of.damaged_row) {
            return start(of);
        }
        ++reached_.witnesses;
        test::memory_tables readable = of.tables;
        readable.on_read = nullptr;
        readable.refresh();
        of.witness_tables = {};
        rows::write_buffer rows{of.witness_tables};
        if (const auto row = readable.get(rows::table::meta, replica::history_key)) {
            rows.put(rows::table::meta, replica::history_key, *row);
        }
        of.witness_tables.commit(*rows.freeze());
        start(of, true);
    });
}

/// I45: a witness gives up its vote only if the others have a quorum without it.
void world::quarantine(server& of) {
    const zab::membership& voters = of.running->members().stable;
    const auto keeps_vote = [&](const zab::member& each) {
        return each.id != of.id && servers_.at(each.id)->storage == each.storage;
    };
    if (!voters.is_quorum(keeps_vote)) {
        violated("I45: server {} gives up a vote that the others need", of.id.value);
    }
    stop(of, false);
    of.log_set_aside = of.log;
    empty_disk(of);
    restart(of);
}

/// I45: the snapshot replaces the checkpoint only, so the log must contain its position.
void world::repair_in_place(server& of) {
    if (!of.to_install || !of.log.image().holds(of.to_install->of)) {
        violated("I45: server {} repairs itself with a state that is not in its log", of.id.value);
    }
    ++reached_.repairs;
    journal_.note('s', of.id.value, "is repaired at 0x{:x}", of.to_install->of.at.value);
    of.tables = std::move(std::exchange(of.to_install, std::nullopt)->tables);
    of.damaged_row.reset();
}

} // namespace conclave::ensemble
