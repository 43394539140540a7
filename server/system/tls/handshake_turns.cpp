#include "server/system/tls/handshake_turns.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <array>
#include <utility>

namespace conclave::tls {

void handshake_turns::wait(ticket& own, const boost::asio::ip::address& from, step what) {
    const auto added = std::make_shared<step>(std::move(what));
    own.waiting = added;
    step_queue& of_strangers = std::exchange(own.has_begun, true) ? later_steps_ : first_steps_;
    (knows(from) ? known_steps_ : of_strangers).push(from, added);
    schedule();
}

void handshake_turns::note_success(const boost::asio::ip::address& from) {
    constexpr std::size_t count_max = 1024;
    known_[from] = ++success_count_;
    if (known_.size() > count_max) {
        known_.erase(std::ranges::min_element(known_, {}, [](const auto& each) {
            return each.second;
        }));
    }
}

void handshake_turns::release(const ticket& own) {
    if (const std::shared_ptr<step> waiting = own.waiting.lock(); waiting != nullptr && *waiting) {
        boost::asio::post(timer_.get_executor(), [what = std::move(*waiting)]() mutable {
            std::move(what)();
        });
    }
}

void handshake_turns::schedule() {
    if (is_scheduled_ || (first_steps_.empty() && later_steps_.empty() && known_steps_.empty())) {
        return;
    }
    is_scheduled_ = true;
    timer_.expires_at(allowed_from_);
    timer_.async_wait([self = shared_from_this()](const boost::system::error_code&) {
        self->is_scheduled_ = false;
        self->run_next();
    });
}

void handshake_turns::run_next() {
    const clock::time_point now = clock::now();
    const std::shared_ptr<step> next = now < allowed_from_ ? nullptr : take_next();
    schedule(); // first, so that it happens also if the step throws
    if (next != nullptr) {
        step{std::move(*next)}(); // empty from now on, also for a `release` within the step
        charge(now);
    }
}

std::shared_ptr<handshake_turns::step> handshake_turns::take_next() {
    const std::array queues{&later_steps_, &first_steps_, &known_steps_};
    std::shared_ptr<step> taken;
    for (std::size_t tried = 0; taken == nullptr && tried < queues.size(); ++tried) {
        taken = queues[next_queue_]->pop();
        next_queue_ = (next_queue_ + 1) % queues.size();
    }
    return taken;
}

void handshake_turns::charge(clock::time_point begun) {
    // A few handshakes after a quiet time do not wait.
    constexpr std::chrono::milliseconds credit{100};
    // A longer step means that the whole thread had to wait for a processor.
    constexpr std::chrono::milliseconds charged_max{20};
    const auto used = std::min<clock::duration>(clock::now() - begun, charged_max);
    allowed_from_ = std::max(allowed_from_, begun - credit) + used * 100 / percent_max_;
}

void handshake_turns::step_queue::push(
    const boost::asio::ip::address& from, std::shared_ptr<step> what
) {
    if (!sources_.contains(from)) {
        order_.push_back(from);
    }
    sources_[from].steps.push_back(std::move(what));
}

std::shared_ptr<handshake_turns::step> handshake_turns::step_queue::pop() {
    std::shared_ptr<step> taken;
    while (taken == nullptr && !sources_.empty()) {
        const auto next = sources_.find(order_.front());
        order_.pop_front();
        auto& [steps, takes_newest] = next->second;
        while (taken == nullptr && !steps.empty()) {
            const std::shared_ptr<step>& end = takes_newest ? steps.back() : steps.front();
            taken = *end ? end : nullptr;
            takes_newest ? steps.pop_back() : steps.pop_front();
        }
        takes_newest = !takes_newest;
        if (steps.empty()) {
            sources_.erase(next);
        } else {
            order_.push_back(next->first);
        }
    }
    return taken;
}

} // namespace conclave::tls
