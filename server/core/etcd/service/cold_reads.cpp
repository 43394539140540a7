#include "server/core/etcd/service/cold_reads.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace conclave::etcd {

bool cold_reads::has_full_group(std::uint32_t connection) const {
    const auto found = lanes_.find(connection);
    return found != lanes_.end() && found->second.reads.size() >= rows::prefetch_count_max;
}

void cold_reads::add(waiting_read read) {
    lane& to = lanes_[read.from.connection];
    if (to.reads.empty()) {
        to.awaited_report = report_count_ + 1;
        to.place = single_.waiting.insert(single_.waiting.end(), read.from.connection);
    } else if (!to.has_had_several) {
        connection_list& before = list_of(to);
        to.has_had_several = true;
        list_of(to).splice(list_of(to).end(), before, to.place);
    }
    to.size += read.request.size();
    to.reads.push_back(std::move(read));
}

void cold_reads::on_rows_fetched() {
    ++report_count_;
    for (turn_queue* const queue : {&single_, &several_}) {
        queue->due.splice(queue->due.end(), queue->waiting);
    }
}

/// A long batch is followed by more rounds, so that other work cannot starve the cold reads. That
/// time includes the rounds themselves, so `time_per_round` is well above their usual cost.
void cold_reads::work(replica::time_point now, attempt try_group) {
    constexpr std::chrono::milliseconds time_per_round{2};
    constexpr std::int64_t round_count_max = 8;
    const std::int64_t round_count = std::clamp<std::int64_t>(
        (now - paused_at_.value_or(now)) / time_per_round, 1, round_count_max
    );
    const std::size_t count_max = static_cast<std::size_t>(round_count) * rows::prefetch_count_max;
    for (turn_queue* const queue : {&single_, &several_}) {
        for (std::size_t count = 0; count < count_max && !queue->due.empty();) {
            count += take_turn(queue->due.front(), try_group);
        }
    }
    paused_at_ = has_work() ? std::optional{now} : std::nullopt;
}

/// A read seldom needs more than three pages. So after three turns in vain, the disk is the limit,
/// and trying the first read is enough to notice progress.
std::size_t cold_reads::turn_size(const lane& of) const {
    constexpr std::size_t vain_turn_count_max = 3;
    if (of.vain_turn_count >= vain_turn_count_max) {
        return 1;
    }
    constexpr std::size_t count_for_busy_disk = 64;
    const std::size_t sharer_count =
        std::max<std::size_t>(several_.due.size() + several_.waiting.size(), 1);
    return std::min(
        of.reads.size(), std::max(count_for_busy_disk / sharer_count, rows::prefetch_count_max)
    );
}

std::size_t cold_reads::take_turn(std::uint32_t connection, attempt try_group) {
    lane& of = lanes_.at(connection);
    const std::size_t count = turn_size(of);
    const bool has_untried = count != of.reads.size();
    const bool has_begun_any = try_first(of, count, try_group);
    of.vain_turn_count = has_begun_any ? 0 : of.vain_turn_count + 1;
    connection_list& before = list_of(of);
    if (!has_begun_any || !has_untried) {
        of.awaited_report = report_count_ + 1;
    }
    list_of(of).splice(list_of(of).end(), before, of.place);
    remove_if_empty(connection);
    return count;
}

bool cold_reads::try_first(lane& of, std::size_t count, attempt try_group) {
    std::list<waiting_read> kept;
    std::vector<waiting_read> group;
    for (std::size_t left = count; left != 0; left -= group.size()) {
        group.clear();
        while (group.size() < std::min(left, rows::prefetch_count_max)) {
            group.push_back(std::move(of.reads.front()));
            of.reads.pop_front();
        }
        const rows::key_marks on_disk = try_group(group);
        for (std::size_t index = 0; index < group.size(); ++index) {
            if (on_disk[index]) {
                kept.push_back(std::move(group[index]));
            } else {
                of.size -= group[index].request.size();
            }
        }
    }
    const bool has_begun_any = kept.size() != count;
    of.reads.splice(of.reads.begin(), kept);
    return has_begun_any;
}

std::size_t cold_reads::forget(kv::call_id which) {
    const auto found = lanes_.find(which.connection);
    if (found == lanes_.end()) {
        return 0;
    }
    lane& of = found->second;
    const auto read = std::ranges::find(of.reads, which, &waiting_read::from);
    if (read == of.reads.end()) {
        return 0;
    }
    const std::size_t size = read->request.size();
    of.size -= size;
    of.reads.erase(read);
    remove_if_empty(which.connection);
    return size;
}

std::size_t cold_reads::size_of(std::uint32_t connection) const {
    const auto found = lanes_.find(connection);
    return found != lanes_.end() ? found->second.size : 0;
}

cold_reads::connection_list& cold_reads::list_of(const lane& which) {
    turn_queue& queue = which.has_had_several ? several_ : single_;
    return which.awaited_report > report_count_ ? queue.waiting : queue.due;
}

void cold_reads::remove_if_empty(std::uint32_t connection) {
    if (const lane& which = lanes_.at(connection); which.reads.empty()) {
        list_of(which).erase(which.place);
        lanes_.erase(connection);
    }
}

} // namespace conclave::etcd
