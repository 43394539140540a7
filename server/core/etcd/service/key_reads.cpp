#include "server/core/etcd/service/key_reads.hpp"

#include "server/core/etcd/kv/messages/answer_size.hpp"
#include "server/core/etcd/service/locks/lock_service.hpp"
#include "server/core/replica/containment.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::etcd {

void key_reads::await_barrier(const kv::call& what) {
    waiting_size_ += what.request.size();
    unasked_.push_back({what.id, what.what, bytes{what.request}, bytes{what.user}});
}

void key_reads::assign_barrier(std::uint64_t token) {
    asked_.emplace(token, std::exchange(unasked_, {}));
}

void key_reads::on_barrier(std::uint64_t token) {
    auto confirmed = asked_.extract(token);
    if (confirmed.empty()) {
        return;
    }
    for (waiting_read& each : confirmed.mapped()) {
        ready_.push_back(std::move(each));
    }
}

void key_reads::begin(
    const kv::state& keys, const kv::call& what, const kv::response_header& as, std::size_t& steps
) {
    if (try_park(what)) {
        return;
    }
    if (untaken_size_ >= untaken_size_max) {
        return await_turn(what);
    }
    const kv::error denied = keys.check_rights(what.what, what.user, what.request);
    if (denied != kv::error::none) {
        return answers_.push_back({what.id, {}, nullptr, denied});
    }
    kv::reading begun{keys, what.what, what.request, as};
    if (advance(what.id, begun, steps)) {
        return;
    }
    if (running_.size() == running_max) { // its turn comes later, from the beginning
        return await_turn(what);
    }
    begun.own_request();
    running_.push_back({what.id, std::move(begun)});
}

void key_reads::await_turn(const kv::call& what) {
    waiting_size_ += what.request.size();
    ready_.push_back({what.id, what.what, bytes{what.request}, bytes{what.user}});
}

void key_reads::work(const kv::state& keys, const kv::response_header& as, std::size_t& steps) {
    while (can_begin(steps) && !resumed_.empty()) {
        const waiting_read next = take_parked();
        begin(keys, {next.from, next.what, next.request, false, next.user}, as, steps);
    }
    while (can_begin(steps) && !ready_.empty()) {
        const waiting_read next = std::move(ready_.front());
        ready_.pop_front();
        waiting_size_ -= next.request.size();
        begin(keys, {next.from, next.what, next.request, false, next.user}, as, steps);
    }
    while (steps > 0 && !running_.empty()) {
        running_read next = std::move(running_.front());
        running_.pop_front();
        if (!advance(next.from, next.what, steps)) {
            // The others come first, so that a shorter one need not wait for its end.
            running_.push_back(std::move(next));
        }
    }
}

/// @return true if the read is over, and answered.
bool key_reads::advance(kv::call_id of, kv::reading& read, std::size_t& steps) {
    bool is_finished = false;
    if (!contain("reading keys", [&] { is_finished = read.work(steps); })) {
        answers_.push_back({of, {}, nullptr, kv::error::internal});
        return true;
    }
    if (is_finished) {
        answer(of, read);
    }
    return is_finished;
}

void key_reads::answer(kv::call_id to, kv::reading& finished) {
    const kv::error failed = finished.failed();
    answers_.push_back(
        {to, failed == kv::error::none ? finished.take_answer() : bytes{}, nullptr, failed}
    );
    const std::size_t size = answers_.back().message.size();
    untaken_size_ += size;
    if (unsent_size_max_ != 0 && size >= kv::large_answer_size && !is_inner(to)) {
        backlog& of = backlogs_[to.connection];
        of.sizes.emplace(to.stream, size);
        of.size += size;
        review(to.connection);
    }
}

bool key_reads::try_park(const kv::call& what) {
    const auto found = backlogs_.find(what.id.connection);
    if (found == backlogs_.end() || found->second.size < unsent_size_max_) {
        return false;
    }
    found->second.parked.emplace(
        what.id.stream, waiting_read{what.id, what.what, bytes{what.request}, bytes{what.user}}
    );
    return true;
}

/// Precondition: a connection is resumed.
key_reads::waiting_read key_reads::take_parked() {
    const std::uint32_t connection = *resumed_.begin();
    auto& parked = backlogs_.at(connection).parked;
    waiting_read next = std::move(parked.extract(parked.begin()).mapped());
    review(connection);
    return next;
}

void key_reads::on_sent(kv::call_id of) {
    const auto found = backlogs_.find(of.connection);
    if (found == backlogs_.end()) {
        return;
    }
    if (const auto sent = found->second.sizes.extract(of.stream)) {
        found->second.size -= sent.mapped();
    }
    review(of.connection);
}

/// Restores the invariants of `backlogs_` and `resumed_` after a change of that backlog.
void key_reads::review(std::uint32_t connection) {
    const backlog& of = backlogs_.at(connection);
    if (of.size < unsent_size_max_ && !of.parked.empty()) {
        resumed_.insert(connection);
    } else {
        resumed_.erase(connection);
    }
    if (of.size == 0 && of.parked.empty()) {
        backlogs_.erase(connection);
    }
}

void key_reads::forget(kv::call_id which) {
    if (const auto found = backlogs_.find(which.connection); found != backlogs_.end()) {
        found->second.parked.erase(which.stream);
        on_sent(which);
    }
    std::erase_if(running_, [which](const running_read& each) { return each.from == which; });
    const auto forget_in = [&](auto& reads) {
        std::erase_if(reads, [&](const waiting_read& each) {
            const bool goes = each.from == which;
            waiting_size_ -= goes ? each.request.size() : 0;
            return goes;
        });
    };
    forget_in(unasked_);
    forget_in(ready_);
    for (auto& [token, reads] : asked_) {
        forget_in(reads);
    }
}

void key_reads::take_output(std::vector<kv::call_output>& into) {
    std::move(answers_.begin(), answers_.end(), std::back_inserter(into));
    answers_.clear();
    untaken_size_ = 0;
}

} // namespace conclave::etcd
