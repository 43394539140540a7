#include "server/replica/keys/key_reads.hpp"

#include "server/replica/containment.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::replica {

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
    const kv::error denied = keys.check_rights(what.what, what.user, what.request);
    if (denied != kv::error::none) {
        return answers_.push_back({what.id, {}, nullptr, denied});
    }
    kv::reading begun{keys, what.what, what.request, as};
    if (advance(what.id, begun, steps)) {
        return;
    }
    if (running_.size() == running_max) { // its turn comes later, from the beginning
        waiting_size_ += what.request.size();
        ready_.push_back({what.id, what.what, bytes{what.request}, bytes{what.user}});
        return;
    }
    begun.own_request();
    running_.push_back({what.id, std::move(begun)});
}

void key_reads::work(const kv::state& keys, const kv::response_header& as, std::size_t& steps) {
    while (steps > 0 && running_.size() < running_max && !ready_.empty()) {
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
}

void key_reads::forget(kv::call_id which) {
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
}

} // namespace conclave::replica
