#include "server/core/etcd/service/cold_reads.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace conclave::etcd {

void cold_reads::add(waiting_read read) {
    lane& to = lanes_[read.from.connection];
    if (to.reads.empty()) {
        to.place = single_.connections.insert(single_.connections.end(), read.from.connection);
    } else if (!std::exchange(to.has_had_several, true)) {
        several_.connections.splice(several_.connections.end(), single_.connections, to.place);
    }
    to.reads.push_back(std::move(read));
    ++read_count_;
}

void cold_reads::on_rows_fetched() {
    single_.due_count = single_.connections.size();
    several_.due_count = read_count_ - single_.connections.size();
    due_retry_count_ = retries_.size();
}

/// A long batch is followed by more rounds, so that other work cannot starve the cold reads. That
/// time includes the rounds themselves, so `time_per_round` is well above their usual cost.
void cold_reads::work(replica::time_point now, attempt try_group) {
    constexpr std::chrono::milliseconds time_per_round{2};
    constexpr std::int64_t round_count_max = 8;
    const std::int64_t round_count = std::clamp<std::int64_t>(
        (now - paused_at_.value_or(now)) / time_per_round, 1, round_count_max
    );
    for (std::int64_t count = 0; count < round_count; ++count) {
        if (has_due_retry()) {
            retry_group(try_group);
        }
        const bool had_room = has_room(); // asked once, so that the first queue cannot take it all
        for (turn_queue* const queue : {&single_, &several_}) {
            if (had_room && queue->has_work()) {
                begin_or_keep(take_group(*queue), try_group);
            }
        }
    }
    paused_at_ = has_work() ? std::optional{now} : std::nullopt;
}

/// A group that still waits makes the disk report again, so the later ones can wait for that.
void cold_reads::retry_group(attempt try_group) {
    const std::size_t count =
        std::min({due_retry_count_, retries_.size(), rows::prefetch_count_max});
    const auto end = retries_.begin() + static_cast<std::ptrdiff_t>(count);
    std::vector<waiting_read> group{std::move_iterator{retries_.begin()}, std::move_iterator{end}};
    retries_.erase(retries_.begin(), end);
    due_retry_count_ = begin_or_keep(std::move(group), try_group) ? due_retry_count_ - count : 0;
}

/// @return false if none has begun
bool cold_reads::begin_or_keep(std::vector<waiting_read> group, attempt try_group) {
    const rows::key_marks on_disk = try_group(group);
    for (std::size_t index = 0; index < group.size(); ++index) {
        if (on_disk[index]) {
            retries_.push_back(std::move(group[index]));
        }
    }
    return on_disk.count() != group.size();
}

/// The reads of a connection stay together, so that their answers share a packet.
std::vector<waiting_read> cold_reads::take_group(turn_queue& from) {
    std::vector<waiting_read> group;
    while (!from.connections.empty()) {
        lane& next = lanes_.at(from.connections.front());
        if (!group.empty() && group.size() + next.reads.size() > rows::prefetch_count_max) {
            break;
        }
        while (!next.reads.empty() && group.size() < rows::prefetch_count_max) {
            group.push_back(std::move(next.reads.front()));
            next.reads.pop_front();
        }
        if (next.reads.empty()) {
            lanes_.erase(from.connections.front());
            from.connections.pop_front();
        } else {
            from.connections.splice(from.connections.end(), from.connections, next.place);
        }
    }
    read_count_ -= group.size();
    from.due_count -= std::min(from.due_count, group.size());
    return group;
}

std::size_t cold_reads::forget(kv::call_id which) {
    const auto read = std::ranges::find(retries_, which, &waiting_read::from);
    if (read == retries_.end()) {
        return forget_in_lane(which);
    }
    const std::size_t size = read->request.size();
    retries_.erase(read);
    return size;
}

std::size_t cold_reads::forget_in_lane(kv::call_id which) {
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
    of.reads.erase(read);
    --read_count_;
    if (of.reads.empty()) {
        (of.has_had_several ? several_ : single_).connections.erase(of.place);
        lanes_.erase(found);
    }
    return size;
}

} // namespace conclave::etcd
