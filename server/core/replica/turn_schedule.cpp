#include "server/core/replica/turn_schedule.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace conclave::replica {

// ---- connections ----

/// Steps count from the start of the round, so a connection loses nothing by waiting for its turn
/// while debts are repaid. It saves at most one turn, however long the round lasts.
void turn_schedule::charge(account& to, std::size_t steps) {
    const auto waited = std::min<std::uint64_t>(clock_ - round_start_, limits_.connection_steps);
    to.busy_until = std::max(to.busy_until, clock_ - waited) + steps;
    latest_ = std::max(latest_, to.busy_until);
}

// ---- waiting ----

void turn_schedule::move(account& which, account::wait to) {
    if (which.awaits != account::wait::none) {
        waiting_.at(static_cast<std::size_t>(which.awaits)).erase(which.place);
        --waiting_count_;
    }
    which.awaits = to;
    if (to != account::wait::none) {
        std::list<account*>& list = waiting_.at(static_cast<std::size_t>(to));
        which.place = list.insert(list.end(), &which);
        ++waiting_count_;
    }
}

/// A turn may end the wait of others, so the list is not walked while turns are taken.
void turn_schedule::give_turns() {
    const std::list<account*>& due = list_of(account::wait::turn);
    for (account* const next : std::vector<account*>{due.begin(), due.end()}) {
        if (next->awaits == account::wait::turn && (!next->take_turn || allowance(*next) != 0)) {
            move(*next, account::wait::none);
            next->take_turn ? next->take_turn() : void();
        }
    }
}

void turn_schedule::on_rows_fetched(function_ref<bool(rows::fetch_ticket)> has_fetched) {
    const std::list<account*>& parked = list_of(account::wait::rows);
    for (auto next = parked.begin(); next != parked.end();) {
        if (account& each = **next++; has_fetched(each.awaited)) {
            move(each, account::wait::turn);
        }
    }
}

void turn_schedule::close(account& gone) {
    end_read(gone, gone.read_size);
    move(gone, account::wait::none);
}

namespace {

/// Rows may be evicted before they are used, or find no place in the queue of the disk.
rows::disk_turn turn_of(const account& which, disk_scope::urgency is) {
    constexpr unsigned fruitless_count_max = 256;
    constexpr std::size_t own_read_count = 4;
    const bool is_urgent = is == disk_scope::urgency::of_all;
    return {
        is_urgent ? rows::requester::server : which.requester,
        is_urgent || which.fruitless_count >= fruitless_count_max ? own_read_count : 0};
}

} // namespace

disk_scope::disk_scope(turn_schedule& turns, account& of, rows::disk_turn& current, urgency is)
    : turns_(turns), of_(of), current_(current), scope_(current, turn_of(of, is)) {}

disk_scope::~disk_scope() {
    constexpr std::size_t steps_per_miss = 16; // so a cold connection is not a light one
    of_.fruitless_count = current_.has_found_row ? 0 : of_.fruitless_count;
    if (!current_.has_paused) {
        return;
    }
    turns_.spend(of_, steps_per_miss);
    if (of_.awaits != account::wait::rows) {
        of_.awaited = current_.awaited;
        ++of_.fruitless_count;
        turns_.move(of_, account::wait::rows);
    }
}

// ---- memory for reads ----

void turn_schedule::resize_read(account& of, std::size_t before, std::size_t now) {
    reader_count_ -= of.read_size != 0 ? 1 : 0;
    of.read_size += now - before;
    reader_count_ += of.read_size != 0 ? 1 : 0;
    read_size_ += now - before;
}

void turn_schedule::end_read(account& of, std::size_t size) {
    resize_read(of, size, 0);
    if (size == 0 && overdrawn_ != &of) {
        return;
    }
    overdrawn_ = overdrawn_ == &of ? nullptr : overdrawn_;
    for (const auto& waiting = list_of(account::wait::memory); !waiting.empty();) {
        move(*waiting.front(), account::wait::turn);
    }
}

bool turn_schedule::may_grow(account& of, bool needs_overdraft) {
    constexpr std::size_t small_size = std::size_t{256} << 10U;
    const std::size_t size_max = read_size_max();
    const std::size_t share = std::max(
        size_max / 4 / std::max<std::size_t>(reader_count_, 1), std::min(small_size, size_max)
    );
    if (!needs_overdraft && !is_memory_exhausted() &&
        (read_size_ <= size_max || of.read_size <= share)) {
        return true;
    }
    overdrawn_ = overdrawn_ == nullptr ? &of : overdrawn_;
    if (overdrawn_ != &of && of.awaits == account::wait::none) {
        move(of, account::wait::memory);
    }
    return overdrawn_ == &of;
}

// ---- writes in flight ----

void turn_schedule::note_write(account& by, std::size_t size, time_point now) {
    constexpr std::chrono::milliseconds shared_time{100};
    if (by.write_size == 0 && size <= small_write_size_max) {
        if (std::exchange(light_writer_, &by) != &by) {
            shared_earlier_until_ = shared_until_;
        }
        shared_until_ = now + shared_time;
    }
    pace(by, size, now);
}

/// Pauses begin at half of the limit. At the limit, one connection writes 4 MB a second.
void turn_schedule::pace(account& by, std::size_t write_size, time_point now) {
    constexpr double pressure_min = 0.5;
    constexpr std::size_t entry_overhead = 256; // bytes
    constexpr double nanoseconds_per_byte_max = 250;
    constexpr std::chrono::milliseconds pause_max{250}; // far below any session timeout
    if (pressure_ <= pressure_min) {
        return;
    }
    const double excess = std::min(1.0, (pressure_ - pressure_min) / (1 - pressure_min));
    const time_point pause{static_cast<std::int64_t>(
        static_cast<double>(write_size + entry_overhead) * nanoseconds_per_byte_max * excess *
        excess
    )};
    by.paused_until = std::min(std::max(by.paused_until, now) + pause, now + pause_max);
    paused_until_ = std::max(paused_until_, by.paused_until);
}

std::optional<time_point> turn_schedule::next_deadline(time_point now) const {
    return paused_until_ > now + pause_min ? std::optional{now + pause_min} : std::nullopt;
}

void turn_schedule::end_batch(double pressure) {
    constexpr unsigned idle_count_max = 16;
    // All connections earn the single steps of a round. If these alone fill the batches, the round
    // never ends and the shares become unequal. A slower pace would hold back light connections.
    constexpr unsigned full_count_per_step = 4;
    // If all that want to work are in debt, the rounds pass faster and faster.
    const bool is_idle_round = batch_steps_ == 0 && full_count_ == 0;
    idle_count_ = is_idle_round ? std::min(idle_count_ + 1, idle_count_max) : 0;
    if (batch_steps_ >= batch_size()) {
        if (++full_count_ % full_count_per_step == 0) {
            ++clock_; // keeps light connections going, however long the round lasts
        }
    } else {
        full_count_ = 0;
        // Those single steps are part of the round: only connections in debt could use more.
        clock_ = round_start_ =
            std::max(clock_ + 1, round_start_ + (limits_.connection_steps << idle_count_));
    }
    batch_steps_ = 0;
    light_batch_steps_ = 0;
    ++batch_;
    pressure_ = pressure;
    was_preparing_cut_ = preparing_steps_ == 0;
    preparing_steps_ = limits_.log_steps;
    applying_steps_ = limits_.log_steps;
}

} // namespace conclave::replica
