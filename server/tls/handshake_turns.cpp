#include "server/tls/handshake_turns.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace conclave::tls {

handshake_turns::ticket handshake_turns::wait(const boost::asio::ip::address& from, step what) {
    ticket added = sources_[from].steps.emplace_back(std::make_shared<step>(std::move(what)));
    schedule();
    return added;
}

void handshake_turns::release(const ticket& which) {
    if (const std::shared_ptr<step> waiting = which.lock(); waiting != nullptr && *waiting) {
        boost::asio::post(timer_.get_executor(), [what = std::move(*waiting)]() mutable {
            std::move(what)();
        });
    }
}

void handshake_turns::schedule() {
    if (is_scheduled_ || sources_.empty()) {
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

/// Returns null if all were released.
std::shared_ptr<handshake_turns::step> handshake_turns::take_next() {
    std::shared_ptr<step> taken;
    while (taken == nullptr && !sources_.empty()) {
        auto next = sources_.upper_bound(last_source_);
        next = next == sources_.end() ? sources_.begin() : next;
        last_source_ = next->first;
        auto& [steps, takes_newest] = next->second;
        while (taken == nullptr && !steps.empty()) {
            const std::shared_ptr<step>& end = takes_newest ? steps.back() : steps.front();
            taken = *end ? end : nullptr;
            takes_newest ? steps.pop_back() : steps.pop_front();
        }
        takes_newest = !takes_newest;
        if (steps.empty()) {
            sources_.erase(next);
        }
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

} // namespace conclave::tls
