#include "server/core/etcd/service/key_reads.hpp"

#include "server/core/etcd/kv/messages/answer_size.hpp"
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/service/locks/lock_service.hpp"
#include "server/core/replica/containment.hpp"
#include "server/core/rows/steps.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace conclave::etcd {

// ---- barriers ----

void key_reads::await_barrier(const kv::call& what) {
    waiting_size_ += what.request.size();
    unasked_.push_back({what.id, what.what, bytes{what.request}, bytes{what.user}});
}

void key_reads::assign_barrier(std::uint64_t token) {
    asked_.emplace(token, std::exchange(unasked_, {}));
}

void key_reads::on_barrier(std::uint64_t token, const kv::response_header& as) {
    const auto confirmed = asked_.extract(token);
    if (!confirmed) {
        return;
    }
    for (std::span<waiting_read> rest = confirmed.mapped(); !rest.empty();) {
        const std::size_t count = std::min(rest.size(), rows::prefetch_count_max);
        begin_group(rest.first(count), as);
        rest = rest.subspan(count);
    }
}

// ---- keys on disk ----

void key_reads::begin_group(std::span<waiting_read> reads, const kv::response_header& as) {
    // Only the disk needs the connections apart. Searches in memory overlap best all together.
    const bool may_be_cold = keys_.may_be_on_disk();
    while (!reads.empty()) {
        const std::uint32_t connection = reads.front().from.connection;
        const auto end = std::ranges::find_if(reads, [&](const waiting_read& each) {
            return may_be_cold && each.from.connection != connection;
        });
        const std::span<waiting_read> part{reads.begin(), end};
        const rows::requester by = may_be_cold && cold_.has_full_group(connection)
                                       ? rows::requester::nobody
                                       : rows::etcd_requester(connection);
        const rows::key_marks on_disk = begin_warm(part, by, as);
        for (std::size_t index = 0; index < part.size(); ++index) {
            if (on_disk[index]) {
                cold_.add(std::move(part[index]));
            }
        }
        reads = reads.subspan(part.size());
    }
}

/// @return the reads that have not begun, because they wait for the disk
rows::key_marks key_reads::begin_warm(
    std::span<const waiting_read> reads, rows::requester by, const kv::response_header& as
) {
    rows::key_marks on_disk;
    if (keys_.wants_prefetch(reads.size())) {
        const bool may_be_cold = keys_.may_be_on_disk();
        std::array<bytes_view, rows::prefetch_count_max> first_keys;
        std::ranges::transform(reads, first_keys.begin(), [&](const waiting_read& each) {
            const bool is_wanted =
                each.what == kv::method::range && (!may_be_cold || may_await_disk(each));
            return is_wanted ? kv::summarize(each.what, each.request).key : bytes_view{};
        });
        const auto scope = keys_.fetch_for(by);
        on_disk = keys_.prefetch({first_keys.data(), reads.size()}, true);
    }
    for (std::size_t index = 0; index < reads.size(); ++index) {
        if (!on_disk[index]) {
            waiting_size_ -= reads[index].request.size();
            begin(reads[index].view(), as);
        }
    }
    return on_disk;
}

/// Neither a health check nor a refusal needs a row.
bool key_reads::may_await_disk(const waiting_read& which) const {
    const bool is_health_check = which.user == kv::server_caller && !is_inner(which.from);
    return !is_health_check &&
           keys_.check_rights(which.what, which.user, which.request) == kv::error::none;
}

void key_reads::gather(const kv::call& what, const kv::response_header& as) {
    waiting_size_ += what.request.size();
    gathered_.push_back({what.id, what.what, bytes{what.request}, bytes{what.user}});
    if (gathered_.size() == rows::prefetch_count_max) {
        begin_gathered(as);
    }
}

void key_reads::begin_gathered(const kv::response_header& as) {
    begin_group(gathered_, as);
    gathered_.clear();
}

void key_reads::on_rows_fetched() {
    for (const std::uint32_t connection : turn_order_) {
        for (running_read& each : lanes_.at(connection).running) {
            each.what.on_rows_fetched(keys_.is_queued_for_disk(rows::etcd_requester(connection)));
        }
    }
    cold_.on_rows_fetched();
}

// ---- the beginning of a read ----

void key_reads::begin(
    const kv::call& what, const kv::response_header& as, bytes_view known_fields
) {
    const auto found = lanes_.find(what.id.connection);
    const bool is_next =
        found == lanes_.end() || (has_room(found->second) && found->second.untried.empty());
    if (is_next && untaken_size_ < untaken_size_max && turns_.allowance(what.id.connection) != 0) {
        try_read(what, as, known_fields, true);
    } else {
        add_waiting(&lane::untried, what, known_fields);
    }
}

void key_reads::try_read(
    const kv::call& what, const kv::response_header& as, bytes_view known_fields, bool is_prefetched
) {
    const kv::error denied = keys_.check_rights(what.what, what.user, what.request);
    if (denied != kv::error::none) {
        return answers_.push_back({what.id, {}, nullptr, denied});
    }
    const std::size_t size_max =
        what.what == kv::method::range ? limits_.range_size_max : limits_.usual_size_max;
    kv::reading begun{keys_, what.what, what.request, as, size_max};
    begun.allow_pauses(is_prefetched);
    if (what.what == kv::method::lease_leases || what.what == kv::method::lease_time_to_live) {
        begun.set_lease_context(what.user, known_fields);
    }
    const auto describe = [&] {
        return kv::summarize(what.what, what.request);
    };
    if (advance(what.id, begun, describe)) {
        return;
    }
    lane& of = lanes_[what.id.connection];
    if (!may_run_more(of)) { // its turn comes later, from the beginning
        return add_waiting(&lane::long_ones, what, known_fields);
    }
    constexpr std::size_t key_size_max = 1024;
    begun.own_request();
    const bytes_view key = describe().key.substr(0, key_size_max);
    of.running.push_back({what.id, std::move(begun), bytes{key}});
    ++running_count_;
    if (!is_inner(what.id)) {
        unreported_.push_back(what.id);
    }
    review(what.id.connection);
}

void key_reads::add_waiting(read_queue lane::*to, const kv::call& what, bytes_view known_fields) {
    lane& of = lanes_[what.id.connection];
    of.waiting_size += what.request.size();
    (of.*to).emplace(
        what.id.stream,
        waiting_read{what.id, what.what, bytes{what.request}, bytes{what.user}, bytes{known_fields}}
    );
    review(what.id.connection);
}

// ---- turns ----

bool key_reads::has_work() const {
    return has_gathered() || cold_.has_work() ||
           std::ranges::any_of(turn_order_, [this](std::uint32_t connection) {
               return needs_turn(lanes_.at(connection));
           });
}

/// False if its reads wait for the disk, or for other reads. An empty lane is removed in its turn.
bool key_reads::needs_turn(const lane& of) const {
    const bool may_begin = !of.untried.empty() || (!of.long_ones.empty() && may_run_more(of));
    return (may_begin && has_room(of)) || (of.running.empty() && of.long_ones.empty()) ||
           std::ranges::any_of(of.running, [&](const running_read& each) {
               return may_continue(of, each);
           });
}

/// Connections that get no turn keep their places before the others.
void key_reads::work(const kv::response_header& as, replica::time_point now) {
    std::vector<std::uint32_t> waiting = std::exchange(turn_order_, {});
    std::erase_if(waiting, [&](std::uint32_t connection) {
        if (turns_.allowance(connection) == 0) {
            return false;
        }
        lane& of = lanes_.at(connection);
        take_turn(connection, of, as);
        of.is_listed = false;
        review(connection);
        return true;
    });
    turn_order_.insert(turn_order_.begin(), waiting.begin(), waiting.end());
    cold_.work(now, [&](std::span<const waiting_read> group) {
        return begin_warm(group, rows::etcd_requester(group.front().from.connection), as);
    });
}

/// Short reads come before most of the long ones' steps, so that they need not wait for their end.
void key_reads::take_turn(std::uint32_t connection, lane& of, const kv::response_header& as) {
    constexpr int piece_count_max = 5;
    const auto may_begin = [&] {
        return has_room(of) && untaken_size_ < untaken_size_max &&
               turns_.allowance(connection) != 0;
    };
    const auto begin_first = [&](read_queue& from) {
        const waiting_read next = std::move(from.extract(from.begin()).mapped());
        of.waiting_size -= next.request.size();
        try_read(next.view(), as, next.known_fields, false); // its rows may be evicted by now
    };
    const bool has_worked = continue_one(of);
    if (!of.long_ones.empty() && may_run_more(of) && may_begin()) {
        begin_first(of.long_ones);
    }
    while (!of.untried.empty() && may_begin()) {
        begin_first(of.untried);
    }
    for (int count = 1; has_worked && count < piece_count_max; ++count) {
        if (turns_.allowance(connection) == 0 || !continue_one(of)) {
            return;
        }
    }
}

/// @return false if no running read of the lane may continue
bool key_reads::continue_one(lane& of) {
    const auto next = std::ranges::find_if(of.running, [&](const running_read& each) {
        return may_continue(of, each);
    });
    if (next == of.running.end()) {
        return false;
    }
    if (!next->is_large && next->what.size() >= small_size_max) {
        next->is_large = true;
        ++large_count_;
    }
    if (!next->is_huge && next->what.size() > limits_.usual_size_max) {
        // It must not wait for its client to read: it would keep the place of a large read.
        if (of.unsent_size > limits_.usual_size_max) {
            refuse(
                next->from,
                next->key,
                kv::error::too_many_requests,
                "its connection has not read another very large answer yet"
            );
            end_running(of, next);
            return true;
        }
        next->is_huge = has_huge_ = true;
    }
    if (advance(next->from, next->what, [&] { return kv::call_summary{next->key, false}; })) {
        end_running(of, next);
    } else {
        of.running.splice(of.running.end(), of.running, next);
    }
    return true;
}

bool key_reads::may_continue(const lane& of, const running_read& which) const {
    const bool may_add_large =
        large_count_ < large_count_max && std::ranges::none_of(of.running, &running_read::is_large);
    const std::size_t size = which.what.size();
    return !which.what.awaits_disk() &&
           (which.is_large || size < small_size_max || may_add_large) &&
           (which.is_huge || size <= limits_.usual_size_max || !has_huge_);
}

/// Needs no limit for its rate: each line follows the work for a very large answer.
void key_reads::refuse(kv::call_id of, bytes_view key, kv::error why, bytes_view reason) {
    log(log_level::warning,
        "answer to an etcd client refused key=\"{}\" reason=\"{}\"",
        kv::key_text(key),
        reason);
    answers_.push_back({of, {}, nullptr, why});
}

void key_reads::end_running(lane& of, std::list<running_read>::iterator which) {
    std::erase(unreported_, which->from);
    has_huge_ = has_huge_ && !which->is_huge;
    large_count_ -= which->is_large ? 1 : 0;
    --running_count_;
    of.running.erase(which);
}

/// @return true if the read is over, and answered.
bool key_reads::advance(kv::call_id of, kv::reading& read, call_turns::describer describe) {
    const auto scope = keys_.fetch_for(rows::etcd_requester(of.connection));
    std::size_t steps = steps_at_once_;
    bool is_finished = false;
    if (!contain("reading keys", [&] { is_finished = read.work(steps); })) {
        answers_.push_back({of, {}, nullptr, kv::error::internal});
        return true;
    }
    steps = read.awaits_disk() ? 0 : steps; // it has looked ahead
    turns_.spend(of.connection, std::max<std::size_t>(steps_at_once_ - steps, 1), describe);
    if (!is_finished) {
        return false;
    }
    const kv::error failed = read.failed();
    if (failed == kv::error::request_too_large) {
        const bytes reason = fmt::format(
            "a Range may return {} bytes, another call {}: read fewer keys at once",
            limits_.range_size_max,
            limits_.usual_size_max
        );
        refuse(of, describe().key, failed, reason);
        return true;
    }
    kv::call_output& answer =
        answers_.emplace_back(failed == kv::error::none ? read.take_output() : kv::call_output{});
    answer.to = of;
    answer.end = failed;
    const std::size_t size = answer.size();
    untaken_size_ += size;
    turns_.pay_answer(size, describe);
    if (size >= kv::large_answer_size) {
        turns_.spend(of.connection, size / rows::bytes_per_step, describe); // for sending it
    }
    if (unsent_size_max_ != 0 && size >= kv::large_answer_size && !is_inner(of)) {
        lane& to = lanes_[of.connection];
        to.unsent.emplace(of.stream, size);
        to.unsent_size += size;
    }
    return true;
}

/// Restores the invariants of `lanes_` and `turn_order_` after a change of that lane.
void key_reads::review(std::uint32_t connection) {
    lane& of = lanes_.at(connection);
    const bool has_waiting = !of.untried.empty() || !of.long_ones.empty();
    if (!of.running.empty() || (has_waiting && has_room(of))) {
        if (!std::exchange(of.is_listed, true)) {
            turn_order_.push_back(connection);
        }
    } else if (!has_waiting && of.unsent.empty() && !of.is_listed) {
        lanes_.erase(connection);
    }
}

// ---- the end of a read ----

void key_reads::on_sent(kv::call_id of) {
    const auto found = lanes_.find(of.connection);
    if (found == lanes_.end()) {
        return;
    }
    if (const auto sent = found->second.unsent.extract(of.stream)) {
        found->second.unsent_size -= sent.mapped();
    }
    review(of.connection);
}

void key_reads::forget(kv::call_id which) {
    if (const auto found = lanes_.find(which.connection); found != lanes_.end()) {
        lane& of = found->second;
        for (read_queue* const queue : {&of.untried, &of.long_ones}) {
            if (const auto waiting = queue->extract(which.stream)) {
                of.waiting_size -= waiting.mapped().request.size();
            }
        }
        const auto running = std::ranges::find(of.running, which, &running_read::from);
        if (running != of.running.end()) {
            end_running(of, running);
        }
        on_sent(which);
    }
    const auto forget_in = [&](auto& reads) {
        std::erase_if(reads, [&](const waiting_read& each) {
            const bool goes = each.from == which;
            waiting_size_ -= goes ? each.request.size() : 0;
            return goes;
        });
    };
    forget_in(unasked_);
    forget_in(gathered_);
    waiting_size_ -= cold_.forget(which);
    for (auto& [token, reads] : asked_) {
        forget_in(reads);
    }
}

void key_reads::take_output(std::vector<kv::call_output>& into) {
    std::move(answers_.begin(), answers_.end(), std::back_inserter(into));
    answers_.clear();
    untaken_size_ = 0;
}

void key_reads::take_news(std::vector<kv::call_output>& into) {
    for (const kv::call_id each : unreported_) {
        into.push_back({each, {}, nullptr, std::nullopt, kv::delay_news::under_way});
    }
    unreported_.clear();
}

std::size_t key_reads::waiting_size_of(std::uint32_t connection) const {
    const auto found = lanes_.find(connection);
    return cold_.size_of(connection) + (found != lanes_.end() ? found->second.waiting_size : 0);
}

} // namespace conclave::etcd
